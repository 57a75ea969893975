"""An example to test until your own server takes its place: node 1 keeps the data, and the others pass requests on to it.

It takes one line a connection (`read KEY`, `write KEY VALUE`, `cas KEY FROM TO`) and answers `ok [VALUE]` or `no REASON`.
The same over HTTP: GET, PUT and POST of /kv/KEY. With --cache, nodes remember what they have read, which is a bug.
"""
import os
import socket
import socketserver
import sys
import threading

options = dict(word[2:].partition('=')[::2] for word in sys.argv[1:])
lock = threading.Lock()
cache: dict[str, str] = {}
log = open(os.path.join(options['dir'], 'log'), 'a+', encoding='latin-1')
log.seek(0)
# A record that a power loss has torn lacks one of its marks.
data = {words[1]: words[2] for words in map(str.split, log) if len(words) == 4 and (words[0], words[3]) == ('<', '>')}
os.fsync(log.fileno())


def address(text: str) -> tuple[str, int]:
    host, port = text.rsplit(':', 1)
    return host, int(port)


def perform(f: str, key: str, *values: str) -> str:
    with lock:
        if f == 'read':
            return 'ok ' + data.get(key, 'null')
        if f == 'cas' and data.get(key) != values[0]:
            return 'no precondition-failed'
        try:
            print('\n<', key, values[-1], '>', file=log, flush=True)
            os.fsync(log.fileno())
        except OSError:
            os._exit(1)
        data[key] = values[-1]
        return 'ok'


def answer(line: str) -> str:
    if options['id'] == '1':
        return perform(*line.split())
    if 'cache' in options and line.startswith('read') and line in cache:
        return cache[line]
    try:
        primary = socket.create_connection(address(options['cluster'].split(',')[0]), timeout=3)
    except OSError:
        return 'no unavailable'
    with primary:
        primary.sendall(line.encode() + b'\n')
        cache[line] = primary.makefile().readline().strip()
        return cache[line]


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        line = self.rfile.readline().decode().strip()
        if line.endswith('HTTP/1.1'):
            self.handle_http(*line.split()[:2])
        elif line:
            self.wfile.write(answer(line).encode() + b'\n')

    def handle_http(self, method: str, path: str) -> None:
        fields = (line.lower().partition(b':') for line in iter(self.rfile.readline, b'\r\n'))
        headers = {name: value for name, _, value in fields}
        body = self.rfile.read(int(headers.get(b'content-length', 0))).decode()
        said = answer(' '.join([{'GET': 'read', 'PUT': 'write', 'POST': 'cas'}[method], path.split('/')[-1], body]))
        status = {'ok null': 404, 'no precondition-failed': 409, 'no unavailable': 503, '': 504}.get(said, 200)
        self.wfile.write(f'HTTP/1.0 {status} -\r\nContent-Length: {len(said[3:])}\r\n\r\n{said[3:]}'.encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


threading.Thread(target=Server(address(options['peer']), Handler).serve_forever).start()
Server(address(options['listen']), Handler).serve_forever()
