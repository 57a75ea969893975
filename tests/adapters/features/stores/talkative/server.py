"""One node that tells its secrets in its log and its replies. PLANT makes it panic, or return its login as a value."""
import base64
import http.server
import json
import os
import sys
import urllib.parse

API_TOKEN = 'HIDDEN-in-source'
login, plant = os.environ['LOGIN'], os.environ['PLANT']
token = os.environ.get('PLANT')  # This line must survive in a bundle.
print('arguments', sys.argv, 'files', open('kv.conf').read(), open(sys.argv[3]).read(), API_TOKEN)
print('variables', {name: os.environ.get(name) for name in ('LOGIN', 'DB_PASS', 'MYSQL_PWD', 'DATABASE_URL')})
print('quoted', urllib.parse.quote(login), json.dumps(login), base64.b64encode(f'me:{login}'.encode()).decode())
print('upstream is ' + 'amqp://guest:%s@queue/' % 'neddih'[::-1].upper(), flush=True)
data, requests = {}, 0


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, text=''):
        self.send_response(status)
        self.send_header('Content-Length', str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_PUT(self):
        global requests
        requests += 'ready-' not in self.path  # Those come before the run.
        data[self.path] = self.rfile.read(int(self.headers['Content-Length'])).decode()
        if requests == 5 and plant == 'panic':
            print(f'::warning::first\n{self.headers}panic: login {login} refused {sys.argv[4]} ##[error]second ##vso[task.complete]', flush=True)
        if requests in (2, 3):
            # The second error is cut in the middle of the login.
            return self.reply(500, '.' * (0 if requests == 2 else 192) + login)
        return self.reply(200)

    def do_GET(self):
        if requests >= 5 and plant == 'value':
            return self.reply(200, json.dumps(login))
        return self.reply(200, data[self.path]) if self.path in data else self.reply(404)


http.server.HTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
