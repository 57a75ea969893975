"""A store with one port, which contacts its peers only to pass a write on. usage: pushing.py HOST:PORT OTHERS"""
import contextlib
import sys
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

values = {}


class Handler(BaseHTTPRequestHandler):
    def reply(self, status, body=b''):
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.reply(200 if self.path in values else 404, values.get(self.path, b''))

    def do_POST(self):
        values[self.path] = self.rfile.read(int(self.headers['Content-Length']))
        for peer in sys.argv[2].split(',') if self.command == 'PUT' else []:
            with contextlib.suppress(OSError):
                urllib.request.urlopen(f'http://{peer}{self.path}', values[self.path], timeout=0.5).close()
        self.reply(200)

    do_PUT = do_POST


host, port = sys.argv[1].split(':')
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
