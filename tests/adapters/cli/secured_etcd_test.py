#!/usr/bin/env python3
"""Runs against a real etcd that wants TLS, a client's certificate and a user, whose tokens last two seconds.

usage: secured_etcd_test.py FAULTLINE [CASE…]

Certificates, ports of the loopback and the data are this script's own and go with it. The cases:
  run          options: the run is valid, its keys are gone afterwards, and its password is nowhere
  environment  the same by etcdctl's variables, and again from the run.toml that it left
  grpc         through a TLS port that speaks only gRPC, with a certificate that has a CommonName
  killed       `doctor --heal` leaves the keys of a run alone until it is killed, and then removes them
  errors       whatever is wrong is said, with what helps
"""
import asyncio
import base64
import json
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

from secured import PASSWORD, check_secret, faultline, free_ports, require, surroundings

WHOLE_RANGE = {'key': base64.b64encode(b'faultline/').decode(), 'range_end': base64.b64encode(b'faultline0').decode()}


def openssl(folder, *words):
    subprocess.run(['openssl', *words], cwd=folder, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def certify(folder, name, subject, extensions, days='2'):
    """A key and a certificate of the folder's own authority."""
    (folder / f'{name}.ext').write_text(extensions, encoding='utf-8')
    openssl(folder, 'req', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', f'{name}.key',
            '-out', f'{name}.csr', '-subj', subject)
    openssl(folder, 'x509', '-req', '-in', f'{name}.csr', '-CA', 'ca.crt', '-CAkey', 'ca.key', '-CAcreateserial',
            '-out', f'{name}.crt', '-days', days, '-extfile', f'{name}.ext')


def make_certificates(folder):
    openssl(folder, 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'ca.key',
            '-out', 'ca.crt', '-days', '2', '-subj', '/CN=etcd-ca', '-addext', 'keyUsage=critical,keyCertSign')
    certify(folder, 'server', '/CN=node1', 'subjectAltName=DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth\n')
    certify(folder, 'client', '/O=faultline', 'extendedKeyUsage=clientAuth\n')
    certify(folder, 'named', '/CN=healthcheck', 'extendedKeyUsage=clientAuth\n')
    certify(folder, 'old', '/CN=old', 'subjectAltName=DNS:localhost\n', days='0')  # expires at once
    openssl(folder, 'genrsa', '-out', 'token.key', '2048')
    openssl(folder, 'rsa', '-in', 'token.key', '-pubout', '-out', 'token.pub')


class Etcd:
    def __init__(self, folder):
        self.folder = folder
        self.port, peers = free_ports(2)
        self.url = f'https://localhost:{self.port}'
        self.context = ssl.create_default_context(cafile=folder / 'ca.crt')
        self.context.load_cert_chain(folder / 'client.crt', folder / 'client.key')
        client, peer = f'https://127.0.0.1:{self.port}', f'http://127.0.0.1:{peers}'
        self.log = open(folder / 'etcd.log', 'wb')
        self.process = subprocess.Popen(
            ['etcd', '--name', 'first', '--data-dir', 'data', '--listen-client-urls', client, '--advertise-client-urls', client,
             '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', f'first={peer}',
             '--cert-file', 'server.crt', '--key-file', 'server.key', '--client-cert-auth', '--trusted-ca-file', 'ca.crt',
             '--auth-token', 'jwt,pub-key=token.pub,priv-key=token.key,sign-method=RS256,ttl=2s'],
            cwd=folder, stdout=self.log, stderr=self.log)

    def ask(self, path, body, token=''):
        headers = {'Authorization': token} if token else {}
        request = urllib.request.Request(self.url + path, json.dumps(body).encode(), headers)
        with urllib.request.urlopen(request, context=self.context, timeout=20) as reply:
            return json.load(reply)

    def wait(self):
        deadline = time.monotonic() + 120
        while True:
            try:
                if self.ask('/v3/maintenance/status', {}).get('leader'):
                    return
            except (OSError, urllib.error.URLError):
                pass
            if time.monotonic() > deadline or self.process.poll() is not None:
                sys.exit('etcd does not serve\n' + (self.folder / 'etcd.log').read_text(errors='replace')[-3000:])
            time.sleep(0.1)

    def add_users(self):
        """root, and one who may touch nothing but faultline/."""
        for name in ('root', 'tester'):
            self.ask('/v3/auth/user/add', {'name': name, 'password': PASSWORD})
            self.ask('/v3/auth/role/add', {'name': name})
            self.ask('/v3/auth/user/grant', {'user': name, 'role': name})
        self.ask('/v3/auth/role/grant', {'name': 'tester', 'perm': {'permType': 2, **WHOLE_RANGE}})
        self.ask('/v3/auth/enable', {})

    def keys_left(self):
        token = self.ask('/v3/auth/authenticate', {'name': 'root', 'password': PASSWORD})['token']
        return int(self.ask('/v3/kv/range', {**WHOLE_RANGE, 'count_only': True}, token).get('count', 0))

    def stop(self):
        self.process.terminate()
        self.process.wait()
        self.log.close()


class Listener:
    """Whatever else may listen at a port: says something to each that connects."""

    def __init__(self, greet):
        self.socket = socket.create_server(('127.0.0.1', 0))
        self.port = self.socket.getsockname()[1]
        self.greet = greet
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, _ = self.socket.accept()
            except OSError:
                return
            with connection:
                try:
                    self.greet(connection)
                except OSError:
                    pass


def grpc_alone(connection):
    connection.sendall(bytes([0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 5, 0, 0, 64, 0]))  # its settings, before it reads
    connection.settimeout(20)
    connection.recv(4096)


class GrpcOnlyPort:
    """A TLS port in front of etcd that drops every connection but those of HTTP/2, as the client port of k3s does."""

    def __init__(self, etcd):
        self.etcd, self.dropped = etcd, 0
        own = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=etcd.folder / 'ca.crt')
        own.load_cert_chain(etcd.folder / 'server.crt', etcd.folder / 'server.key')
        own.verify_mode = ssl.CERT_REQUIRED
        self.onward = ssl.create_default_context(cafile=etcd.folder / 'ca.crt')
        self.onward.load_cert_chain(etcd.folder / 'named.crt', etcd.folder / 'named.key')
        for context in (own, self.onward):
            context.set_alpn_protocols(['h2'])
        loop = asyncio.new_event_loop()
        self.port = loop.run_until_complete(asyncio.start_server(self.serve, '127.0.0.1', 0, ssl=own)).sockets[0].getsockname()[1]
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def serve(self, reader, writer):
        if writer.get_extra_info('ssl_object').selected_alpn_protocol() != 'h2':
            self.dropped += 1
            return writer.close()
        from_etcd, to_etcd = await asyncio.open_connection('127.0.0.1', self.etcd.port, ssl=self.onward, server_hostname='localhost')
        await asyncio.gather(self.copy(reader, to_etcd), self.copy(from_etcd, writer), return_exceptions=True)

    @staticmethod
    async def copy(reader, writer):
        try:
            while data := await reader.read(65536):
                writer.write(data)
                await writer.drain()
        finally:
            writer.close()


def http_alone(connection):
    connection.settimeout(20)
    said = connection.recv(4096)
    if said.startswith(b'GET /version'):
        connection.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}')


def check_valid(etcd, outcome):
    code, said = outcome
    require(code == 0, f'exit code {code}, not 0', said)
    check_secret(etcd.folder, said)
    verdict = (etcd.folder / 'runs/latest/verdict.json').read_text(encoding='utf-8')
    require(json.loads(verdict)['nodes'] == 1, 'one endpoint is not counted as one node', verdict)
    history = (etcd.folder / 'runs/latest/history.jsonl').read_text(encoding='utf-8')
    # A watch stream keeps the token that it began with, and is opened anew when that has expired.
    requests = [line for line in history.splitlines() if '"f":"watch"' not in line]
    require('auth' not in ''.join(requests), 'operations failed for want of a token', history[-2000:])
    require('"node":"first"' in history, 'the node is not called as its member', history)
    require(etcd.keys_left() == 0, 'keys are left in the cluster', said)


SHORT = ('--time-limit', '5s', '--operation-timeout', '20s')


def check_run(binary, etcd):
    files = ('--cacert', 'ca.crt', '--cert', 'client.crt', '--key', 'client.key')
    check_valid(etcd, faultline(binary, etcd.folder, ['--endpoints', etcd.url, *files, '--user', f'tester:{PASSWORD}', *SHORT]))


def check_environment(binary, etcd):
    variables = {'ETCDCTL_ENDPOINTS': f'localhost:{etcd.port}', 'ETCDCTL_CACERT': 'ca.crt', 'ETCDCTL_CERT': 'client.crt',
                 'ETCDCTL_KEY': 'client.key', 'ETCDCTL_USER': f'tester:{PASSWORD}'}
    check_valid(etcd, faultline(binary, etcd.folder, ['--endpoints', *SHORT], variables))
    again = str((etcd.folder / 'runs/latest').resolve() / 'run.toml')
    check_valid(etcd, faultline(binary, etcd.folder, [again], {'ETCDCTL_PASSWORD': PASSWORD}))


def check_grpc(binary, etcd):
    port = GrpcOnlyPort(etcd)
    access = ['--cacert', 'ca.crt', '--cert', 'named.crt', '--key', 'named.key', '--user', f'tester:{PASSWORD}', *SHORT]
    runs = [(etcd.url, ['kv-append']), *((f'https://localhost:{port.port}', words) for words in
                                         (['cas-register'], ['fenced-lock', '--ttl', '6s'], ['mvcc', '--avoid', 'progress-before-start']))]
    for url, words in runs:
        check_valid(etcd, faultline(binary, etcd.folder, ['--endpoints', url, *access, '--workload', *words]))
        verdict = json.loads((etcd.folder / 'runs/latest/verdict.json').read_text(encoding='utf-8'))
        require(verdict['versions']['protocol'] == 'gRPC', 'it has not used gRPC', str(verdict['versions']))
    require(verdict['exercised']['watch events'] > 0 and port.dropped > 0, 'no watch has worked, or the port serves more than gRPC', '')


def check_killed(binary, etcd):
    access = ['--endpoints', etcd.url, '--cacert', 'ca.crt', '--cert', 'client.crt', '--key', 'client.key', '--user', f'tester:{PASSWORD}']
    run = subprocess.Popen([binary, 'run', *access, '--time-limit', '10m', '--quiet'], cwd=etcd.folder, env=surroundings(etcd.folder))
    try:
        deadline = time.monotonic() + 120
        while etcd.keys_left() == 0:
            require(time.monotonic() < deadline and run.poll() is None, 'the run writes nothing', '')
            time.sleep(0.1)
        code, said = faultline(binary, etcd.folder, ['--heal', *access], verb='doctor')
        require(code == 0 and 'is in use' in said, f'exit code {code}; the keys of a living run are not left alone', said)
    finally:
        run.kill()
        run.wait()
    require(etcd.keys_left() > 0, 'a killed run leaves nothing: this tests nothing', '')
    code, said = faultline(binary, etcd.folder, ['--heal', *access], verb='doctor')
    require(code == 0 and 'removed faultline/' in said, f'exit code {code}; the keys are not found', said)
    require(etcd.keys_left() == 0, 'keys are left in the cluster', said)


def check_errors(binary, etcd):
    grpc, plain = Listener(grpc_alone), Listener(http_alone)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(etcd.folder / 'old.crt', etcd.folder / 'old.key')
    old = Listener(lambda connection: context.wrap_socket(connection, server_side=True).recv(100))
    ca, cert = ['--cacert', 'ca.crt'], ['--cert', 'client.crt', '--key', 'client.key']
    user = ['--user', f'tester:{PASSWORD}']
    cases = {
        'authentication is enabled': [etcd.url, *ca, *cert],
        "the user name or password is wrong": [etcd.url, *ca, *cert, '--user', 'tester:wrong'],
        'its certificate is not trusted': [etcd.url, *cert, *user],
        'its certificate is for localhost, not for 127.0.0.1': [f'https://127.0.0.1:{etcd.port}', *ca, *cert, *user],
        'its certificate has expired': [f'https://localhost:{old.port}', *ca],
        "it requires a client certificate": [etcd.url, *ca, *user],
        'rejects client certificates that have a CommonName': [etcd.url, *ca, '--cert', 'named.crt', '--key', 'named.key', *user, '--protocol', 'json'],
        'it speaks TLS': [f'http://127.0.0.1:{etcd.port}'],
        'the server does not use TLS': [f'https://127.0.0.1:{plain.port}', *ca],
        '--listen-client-http-urls': [f'http://127.0.0.1:{grpc.port}', '--protocol', 'json'],
    }
    for expected, words in cases.items():
        code, said = faultline(binary, etcd.folder, ['--endpoints', *words, '--time-limit', '1s'])
        require(code == 3 and expected in said, f'exit code {code}; it does not say: {expected}', said)
    for listener in (grpc, plain, old):
        listener.socket.close()


CASES = {'run': check_run, 'environment': check_environment, 'grpc': check_grpc, 'killed': check_killed, 'errors': check_errors}


def main():
    binary = pathlib.Path(sys.argv[1]).resolve()
    folder = pathlib.Path(tempfile.mkdtemp(prefix='faultline-secured-'))
    try:
        make_certificates(folder)
        etcd = Etcd(folder)
        try:
            etcd.wait()
            etcd.add_users()
            for name in sys.argv[2:] or CASES:
                CASES[name](binary, etcd)
                print(f'{name}: as it should be')
        finally:
            etcd.stop()
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == '__main__':
    main()
