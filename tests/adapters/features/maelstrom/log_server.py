"""log_server.py HOST PORT [FLAW] serves logs over HTTP. With a FLAW it acknowledges the second message of a key and drops it."""
import collections
import http.server
import json
import sys

logs: dict[str, list[int]] = collections.defaultdict(list)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        _, verb, key, number = self.path.split('/')
        if verb == 'send':
            logs[key].append(int(number))
        records = [record for record in enumerate(logs[key]) if record[0] >= int(number) and not (sys.argv[3:] and record[0] == 1)]
        body = json.dumps(len(logs[key]) - 1 if verb == 'send' else records).encode()
        self.send_response(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)


http.server.HTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
