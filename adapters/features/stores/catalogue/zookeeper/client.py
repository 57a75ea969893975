"""ZooKeeper client. It talks to one server, below a znode of the run's own. After `info`, Faultline restarts it."""
import json
import logging
import os
import re
import socket
import sys
from typing import Any

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError

HOST, PORT, RUN, TIMEOUT, READS = sys.argv[1:]
ROOT = f'/faultline-{RUN}'


class Refused(Exception):
    """The operation changed nothing."""


def status() -> dict[str, Any]:
    with socket.create_connection((HOST, int(PORT)), float(TIMEOUT)) as server:
        server.sendall(b'srvr')
        fields = dict(line.rstrip().partition(': ')[::2] for line in server.makefile())
    mode = fields.get('Mode', 'looking')
    return {'mode': mode, 'epoch': int(fields['Zxid'], 16) >> 32 if mode == 'leader' else None}


def members(zk: KazooClient) -> dict[str, Any]:
    """A line of the configuration is `server.1=host:2888:3888:participant;0.0.0.0:2181`, perhaps without its last part."""
    found: dict[str, Any] = {'members': [], 'voters': [], 'addresses': []}
    text = zk.get_async('/zookeeper/config').get(timeout=1)[0].decode()
    for name, peer, role, client in re.findall(r'(?m)^(server\.\d+)=(\S+?):\d+:\d+\S*?:(participant|observer);?(\S*)', text):
        host, _, port = client.rpartition(':')
        is_wildcard = host.strip('[]0.:') == ''
        found['members'].append(name)
        found['voters'] += [name] if role == 'participant' else []
        found['addresses'].append(f'{peer if is_wildcard else host}:{port or PORT}')
    session = zk.client_id
    if not session or not found['members']:
        return {}
    # The first byte of a session's id is the number of the server that has opened it.
    return {'id': f'server.{(session[0] >> 56) & 0xff}', **found}


def read(zk: KazooClient, path: str) -> tuple[int | None, int]:
    """The value and its version. The server answers a session's requests in order."""
    before = zk.set_async(ROOT, b'') if READS == 'write' else zk.sync_async(path) if READS == 'sync' else None
    found = zk.get_async(path)
    if before is not None:
        before.get()
    try:
        data, stat = found.get()
        return int(data), stat.version
    except exceptions.NoNodeError:
        return None, -1


def perform(zk: KazooClient, f: str, path: str, value: Any) -> Any:
    if f == 'read':
        return read(zk, path)[0]
    if f == 'write':
        try:
            zk.set(path, b'%d' % value)
        except exceptions.NoNodeError:
            zk.create(path, b'%d' % value)
    elif f == 'cas':
        found, version = read(zk, path)
        if found != value[0]:
            raise Refused('precondition-failed')
        zk.set(path, b'%d' % value[1], version)
    elif f == 'setup':
        zk.ensure_path(ROOT)
    elif f == 'teardown':
        zk.delete(ROOT, recursive=True)
    elif f in ('leave', 'join'):
        zk.reconfig(joining=value if f == 'join' else None, leaving=value if f == 'leave' else None, new_members=None)
    else:
        raise Refused('unsupported')
    return None


def answer(zk: KazooClient, request: dict[str, Any]) -> dict[str, Any]:
    try:
        if request['f'] == 'status':
            return {'type': 'ok', 'value': status()}
        if request['f'] == 'members' and status()['mode'] == 'looking':
            return {'type': 'fail', 'error': 'it is in no quorum'}
        if not zk.connected:
            zk.start(float(TIMEOUT) / 2)
        if request['f'] == 'members':
            return {'type': 'ok', 'value': members(zk)}
    except (OSError, KazooTimeoutError, exceptions.KazooException) as error:
        return {'type': 'fail', 'error': str(error) or type(error).__name__}
    try:
        return {'type': 'ok', 'value': perform(zk, request['f'], f'{ROOT}/{request["key"]}', request['value'])}
    except Refused as error:
        return {'type': 'fail', 'error': str(error)}
    except (exceptions.BadVersionError, exceptions.NodeExistsError):
        return {'type': 'fail', 'error': 'conflict'}
    except exceptions.NoAuthError:
        return {'type': 'fail', 'error': 'the ACL of a znode refuses this client', 'fatal': True}
    except exceptions.KazooException as error:
        return {'type': 'info', 'error': type(error).__name__}


def main() -> None:
    logging.disable(logging.WARNING)
    zk = KazooClient(f'{HOST}:{PORT}', timeout=30, connection_retry={'max_tries': -1, 'max_delay': 0.5})
    for line in sys.stdin:
        request = json.loads(line)
        print(json.dumps({'id': request['id'], **answer(zk, request)}), flush=True)
    os._exit(0)  # without waiting for the threads of a session that cannot be closed


main()
