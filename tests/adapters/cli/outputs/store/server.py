"""A store of one node, whose reads go wrong after a while. It logs its arguments, its environment and its first request."""
import http.server
import itertools
import os
import sys

values, reads, requests = {}, itertools.count(1), itertools.count()
print('arguments', *(word.rpartition('=')[2] for word in sys.argv), flush=True)
print('environment', *(value for name, value in os.environ.items() if name.startswith('STORE_')), flush=True)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        if next(requests) == 0:
            print('request', self.path, *self.headers.values(), flush=True)
            print('session password=' + 'Logged' + '5ecret', 'again', 'Logged' + '5ecret', flush=True)

    def answer(self, status, body=b''):
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        values[self.path] = self.rfile.read(int(self.headers['Content-Length']))
        self.answer(200)

    def do_GET(self):
        if self.path not in values:
            return self.answer(404)
        self.answer(200, b'0' if next(reads) % 5 == 0 and '--sound' not in sys.argv else values[self.path])


if os.environ.get('EXPECTED_ARGUMENT', sys.argv[1]) not in sys.argv:
    sys.exit('wrong password')
host, port = sys.argv[1].split(':')
http.server.ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
