"""A store with a leader, which is correct but for the flaw that its first argument names.

All nodes keep the data in one directory, so it is linearizable whoever serves. The lowest node that hears a majority leads.
A request is a line (`GET k`, `SET k v`, `CAS k a b`, `DEL k`, then perhaps `#client.number`), or the same as an HTTP path.
"""
import fcntl
import os
import pathlib
import socket
import socketserver
import sys
import threading
import time
import urllib.parse

flaw, index, client, peer, peers, clients, data = sys.argv[1:]
me = int(index)
peers, clients = peers.split(','), clients.split(',')
shared = pathlib.Path(data).parent / 'shared'
shared.mkdir(exist_ok=True)
heard = {n: 0.0 for n in range(len(peers)) if n != me}
memory = {}


def address(text):
    host, port = text.rsplit(':', 1)
    return host, int(port)


def crash():
    print('panic: the log has a gap', *(f'    frame {n}' for n in range(30)), sep='\n', flush=True)
    os._exit(2)


def keep_pinging(other):
    target, kept = peers[other], None
    while True:
        try:
            connection = kept or socket.create_connection(address(target), timeout=0.5)
            kept = None
            connection.sendall(b'\n')
            if real := connection.makefile().readline().strip():
                heard[other] = time.monotonic()
                kept = connection if flaw == 'keeps-learnt-connection' and target == real else None
                target = real if 'learn' in flaw else target
            if not kept:
                connection.close()
        except OSError:
            pass
        time.sleep(0.05)


def leader():
    reached = [me] + [n for n, last in heard.items() if time.monotonic() - last < 0.6]
    needed = len(peers) if flaw == 'needs-all' else len(peers) // 2 + 1
    return min(reached) if len(reached) >= needed and flaw != 'crashes' else None


def perform(verb, key, *values):
    file = shared / key
    old = file.read_text() if file.exists() else None
    if verb == 'GET':
        return 'MISSING' if old is None else f'VALUE {old}'
    if verb == 'CAS' and old != values[0]:
        return 'DIFFERENT'
    if verb == 'DEL' and flaw != 'keeps-deleted':
        file.unlink(missing_ok=True)
    if verb != 'DEL':
        (shared / 'draft').write_text(values[-1])
        (shared / 'draft').rename(file)
        memory[key] = values[-1]
    return 'OK'


def perform_once(line, request):
    record = shared / ('request-' + request)
    if record.exists() and flaw != 'applies-twice':
        return record.read_text()
    is_first = not record.exists()
    record.write_text(perform(*line.split()))
    return None if is_first and request.endswith('3') and line.startswith('SET') else record.read_text()


def answer(line):
    """None: the reply is lost."""
    line, _, request = line.partition(' #')
    verb, key = line.split()[:2]
    now = leader()
    if flaw == 'deposed' and now is None and key in memory:
        return f'VALUE {memory[key]}' if verb == 'GET' else time.sleep(10)
    if now != me:
        return 'NOT LEADER' + ('' if now is None else f' try {peers[now] if flaw == "redirects-to-peer" else clients[now]}')
    if flaw == 'reads-after-write' and verb == 'GET' and not memory:
        return 'TIMEOUT'
    with open(shared / 'lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return perform_once(line, request) if request else perform(*line.split())


class Pings(socketserver.StreamRequestHandler):
    def handle(self):
        for _ in self.rfile:
            self.wfile.write(peer.encode() + b'\n')


class Requests(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            words = line.decode().split()
            if words[-1] == 'HTTP/1.1':
                return self.handle_http(words[1])
            if (said := answer(' '.join(words))) is None:
                return None
            self.wfile.write(said.encode() + b'\r\n')

    def handle_http(self, path):
        while self.rfile.readline().strip():
            pass
        if path == '/metrics':
            said = f'# HELP state\nstate_changes 7\nstate{{id="a",is="follower"}} 1\nstate{{id="a",is="leader"}} {int(leader() == me)}\ncommit 1.2e+06\n'
        elif (said := answer(urllib.parse.unquote(path[1:]).replace('/', ' '))) is None:
            return
        head = '200 OK'
        if flaw.startswith('redirects') or os.environ.get('REDIRECTS'):
            head = f'307 Elsewhere\r\nLocation: http://{said.split()[-1]}{path}' if ' try ' in said else head
        self.wfile.write(f'HTTP/1.0 {head}\r\nContent-Length: {len(said)}\r\n\r\n{said}'.encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def handle_error(self, *_):
        pass


print(f'uid {os.getuid()}; temporary files in {os.environ["TMPDIR"]}; {os.environ["JAVA_TOOL_OPTIONS"]}', flush=True)
pathlib.Path(os.environ['TMPDIR'], 'left-behind').touch()
if flaw == 'crashes-at-restart' and pathlib.Path('started').exists():
    crash()
pathlib.Path('started').touch()
if flaw == 'crashes':
    threading.Timer(1, crash).start()
if flaw != 'deaf':
    threading.Thread(target=Server(address(peer), Pings).serve_forever, daemon=True).start()
for each in heard:
    threading.Thread(target=keep_pinging, args=[each], daemon=True).start()
Server(address(client), Requests).serve_forever()
