"""A key-value server on a synced log. PLANT says how it writes, and what it does when something goes wrong.

usage: store.py ADDRESS
"""
import ctypes
import http.server
import mmap
import os
import pathlib
import signal
import sys
import time

PLANT = os.environ.get('PLANT', '')
log = os.open('log', os.O_RDWR | os.O_CREAT | os.O_APPEND)
os.fsync(log)
data = dict(line.split() for line in pathlib.Path('log').read_bytes().splitlines() if len(line.split()) == 2)
if PLANT == 'mapped':
    index = os.open('index', os.O_RDWR | os.O_CREAT)
    os.ftruncate(index, 4096)
    mapping = mmap.mmap(index, 4096)


def die(*_):
    if PLANT == 'segfault':
        ctypes.string_at(0)
    if PLANT == 'slow-to-die':
        time.sleep(1)
    if PLANT == 'sanitizer':
        print('==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x6020', flush=True)
    else:
        print("store: log.c:12: append: Assertion `written == size' failed.", flush=True)
    os._exit(1)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, body=b''):
        self.wfile.write(b'HTTP/1.0 %d -\r\nContent-Length: %d\r\n\r\n%s' % (status, len(body), body))

    def do_GET(self):
        self.answer(200 if self.path.encode() in data else 404, data.get(self.path.encode(), b''))

    def do_PUT(self):
        key, value = self.path.encode(), self.rfile.read(int(self.headers['Content-Length']))
        if not value:
            return
        try:
            os.write(log, b'%s %s\n' % (key, value))
            os.fsync(log)
        except OSError as error:
            if PLANT == 'survives':
                print(f'PANIC: could not write the log: {error.strerror}', flush=True)
                return self.answer(500)
            die()
        data[key] = value
        self.answer(200)

    def do_POST(self):
        self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.answer(501)


signal.signal(signal.SIGCONT, die if PLANT == 'dies-on-resume' else signal.SIG_DFL)
host, port = sys.argv[1].split(':')
http.server.HTTPServer((host, int(port)), Handler).serve_forever()
