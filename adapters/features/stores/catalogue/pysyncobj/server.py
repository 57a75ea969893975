"""A key-value server around PySyncObj. Every operation goes through the Raft log, reads too."""
import json
import socketserver
import sys
from http.server import BaseHTTPRequestHandler
from typing import Any

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated

HOST, PORT, PEER, ADVERTISED, OTHERS, COMPACTION_ENTRIES = sys.argv[1:]


class Store(SyncObj):  # type: ignore[misc]
    def __init__(self) -> None:
        settings = SyncObjConf(bindAddress=PEER, journalFile='journal', fullDumpFile='dump',
                               logCompactionMinEntries=int(COMPACTION_ENTRIES))
        super().__init__(ADVERTISED, OTHERS.split(','), settings)
        self.items: dict[str, Any] = {}

    @replicated  # type: ignore[misc]
    def apply(self, f: str, key: str, value: Any) -> Any:
        old = self.items.get(key)
        if f == 'read':
            return old
        if f == 'cas' and old != value[0]:
            return False
        self.items[key] = value[1] if f == 'cas' else [*(old or []), value] if f == 'add' else value
        return True


class Handler(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    wbufsize = -1

    def answer(self, status: int, value: Any) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        if self.path == '/members':
            return self.answer(200, {'id': ADVERTISED, 'members': [ADVERTISED, *(node.id for node in store.otherNodes)]})
        status = store.getStatus()
        self.answer(200, {'role': ('follower', 'candidate', 'leader')[status['state']], 'term': status['raft_term']})

    def do_POST(self) -> None:
        value = json.loads(self.rfile.read(int(self.headers.get('Content-Length', 0))) or 'null')
        if self.path == '/compact':
            return self.answer(200, store.forceLogCompaction())
        if store.getStatus()['leader'] is None:
            return self.answer(503, 'no leader')
        try:
            return self.answer(200, store.apply(*self.path.split('/')[1:3], value, sync=True, timeout=3))
        except SyncObjException as error:
            return self.answer(500, str(error.errorCode))

    def log_message(self, *_: Any) -> None:
        pass


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def handle_error(self, *arguments: Any) -> None:
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(*arguments)


store = Store()
Server((HOST, int(PORT)), Handler).serve_forever()
