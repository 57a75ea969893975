"""A key-value server whose compare-and-set takes a revision, not a value. usage: revisions.py HOST PORT [blind]"""
import http.server
import itertools
import json
import socketserver
import sys
import threading
import time

data, revisions, lock = {}, itertools.count(1), threading.Lock()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    wbufsize = -1

    def answer(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        found = data.get(self.path)
        time.sleep(0.01)  # another client may write meanwhile
        self.answer(200 if found else 404, found)

    def do_PUT(self):
        key, _, wanted = self.path.partition('?if=')
        value = int(self.rfile.read(int(self.headers['Content-Length'])))
        with lock:
            is_done = not wanted or 'blind' in sys.argv or data[key]['revision'] == int(wanted)
            if is_done:
                data[key] = {'value': value, 'revision': next(revisions)}
        self.answer(200, is_done)


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
