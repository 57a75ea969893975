"""A store of one node whose N-th run behaves as the N-th word of the file `script` says, and later ones pass.

A word has parts that are joined by `+`:
    wrong   its tenth read returns a value that nobody wrote
    crash   it aborts at its tenth read
    abort   it aborts at its twentieth read
    panic   it logs a panic at its tenth read, and goes on
    frozen  its writes fail with an error that names an option
    hang    it answers nothing after its twelfth read, so that its run overruns
    kill    it asks the test to kill its run once that has recorded the twelfth read
    refuse  it does not start

It links each run's history into `witnesses`, where no campaign can delete it. The campaign must make one run at a time.
"""
import http.server
import os
import pathlib
import sys
import threading

NEVER_WRITTEN = b'987654'
FOLDER = pathlib.Path(os.environ['HOME'])
RUN = max(FOLDER.glob('*/runs/*/*/*/*/run.toml'), key=lambda path: path.stat().st_mtime_ns).parent
WITNESSES = FOLDER / 'witnesses'


def take_part() -> tuple[int, list[str]]:
    """The number of this run and its behaviour. A server that is restarted in its run behaves well."""
    WITNESSES.mkdir(exist_ok=True)
    if (RUN / 'started').exists():
        return int((RUN / 'started').read_text()), []
    number = len(list(WITNESSES.glob('*.run')))
    (WITNESSES / f'{number}.run').write_text(str(RUN))
    (RUN / 'started').write_text(str(number))
    script = (FOLDER / 'script').read_text().split()
    return number, script[number].split('+') if number < len(script) else []


class Handler(http.server.BaseHTTPRequestHandler):
    values: dict[str, bytes] = {}
    reads = 0
    lock = threading.Lock()

    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b'') -> None:
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers['Content-Length']))
        if 'frozen' in BEHAVIOUR:
            return self.answer(503, b'read-only; add --nodes 5')
        self.values[self.path] = value
        return self.answer(200)

    def do_GET(self) -> None:
        witness = WITNESSES / f'{NUMBER}.jsonl'
        with self.lock:
            if (RUN / 'history.jsonl').exists():
                if not witness.exists():
                    os.link(RUN / 'history.jsonl', witness)
                Handler.reads += 1
            read = Handler.reads
        if read == 10 and 'wrong' in BEHAVIOUR:
            return self.answer(200, NEVER_WRITTEN)
        if read == 10 and 'crash' in BEHAVIOUR or read == 20 and 'abort' in BEHAVIOUR:
            os.abort()
        if read == 10 and 'panic' in BEHAVIOUR:
            print('panic: the index is corrupt', file=sys.stderr, flush=True)
        if read > 12 and 'kill' in BEHAVIOUR:
            (WITNESSES / f'{NUMBER}.kill').touch()
        if read > 12 and {'hang', 'kill'} & set(BEHAVIOUR):
            threading.Event().wait()
        value = self.values.get(self.path)
        return self.answer(404) if value is None else self.answer(200, value)


NUMBER, BEHAVIOUR = take_part()
if 'refuse' in BEHAVIOUR:
    sys.exit(1)
host, port = sys.argv[1].rsplit(':', 1)
http.server.ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
