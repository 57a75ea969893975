"""segments.py HOST PORT MANNER PEER…: sets over HTTP, without a leader. Each node logs every element, in files of 64 KiB.

A node finds a damaged line by its checksum when it starts. It then skips the line, refuses to start, or stops at a read.
"""
import collections
import http.client
import http.server
import json
import os
import pathlib
import sys
import threading
import zlib

HOST, PORT, MANNER, *PEERS = sys.argv[1:]
sets, lock = collections.defaultdict(list), threading.Lock()
segments = sorted(pathlib.Path().glob('*.log'))
stops_at_read = False
for segment in segments:
    for line in segment.read_bytes().splitlines():
        if line[:8] == b'%08x' % zlib.crc32(line[8:]):
            sets[json.loads(line[8:])[0]].append(json.loads(line[8:])[1])
        elif MANNER == 'refuses':
            sys.exit(f'{segment} is damaged')
        else:
            stops_at_read = MANNER == 'stops'


def store(key, element):
    with lock:
        if not segments or segments[-1].stat().st_size > 65536:
            segments.append(pathlib.Path(f'{len(segments):04}.log'))
        entry = json.dumps([key, element]).encode()
        with segments[-1].open('ab') as file:
            file.write(b'%08x%s\n' % (zlib.crc32(entry), entry))
        sets[key].append(element)


def replicate(peer, key, element):
    try:
        link = http.client.HTTPConnection(peer)
        link.request('PUT', key, element)
        link.getresponse()
    except OSError:
        threading.Timer(0.2, replicate, (peer, key, element)).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if stops_at_read and self.command == 'GET':
            print('the log is damaged', flush=True)
            os._exit(1)
        if element := self.rfile.read(int(self.headers.get('Content-Length', 0))).decode():
            store(self.path, element)
        for peer in PEERS if self.command == 'POST' else []:
            replicate(peer, self.path, element)
        body = json.dumps(sorted(set(sets[self.path])) if self.command == 'GET' else None)
        self.wfile.write(f'HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())

    do_POST = do_PUT = do_GET


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):
        http.server.socketserver.TCPServer.server_bind(self)  # without a lookup of its name

    def handle_error(self, *_):
        pass


Server((HOST, int(PORT)), Handler).serve_forever()
