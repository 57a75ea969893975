"""MariaDB client. One operation is one transaction in a database of the run's own; nothing is retried."""
import json
import os
import re
import ssl
import sys
from typing import Any

import pymysql

HOST, PORT, USER, RUN, TIMEOUT, SNAPSHOT_ISOLATION, SYNC_WAIT = sys.argv[1:]
DATABASE = f'`faultline_{RUN}`'
TABLE = DATABASE + '.objects'
CONFLICTS = (1020, 1213)  # the row has changed since the snapshot; deadlock, or certification lost
REFUSALS = (1044, 1045, 1129, 1130, 1142, 1698, 1820, 3159, 4151)  # of the login, or for a missing privilege
SETTINGS = ('innodb_snapshot_isolation', 'wsrep_sync_wait', 'innodb_flush_log_at_trx_commit')


class Refused(Exception):
    """The operation changed nothing."""


class NoTls(Refused):
    """The server does not offer TLS."""


def tls_context() -> ssl.SSLContext | None:
    if not os.environ.get('FAULTLINE_TLS'):
        return None
    context = ssl.create_default_context(cafile=os.environ['FAULTLINE_CACERT'] or None)
    if os.environ['FAULTLINE_CERT']:
        context.load_cert_chain(os.environ['FAULTLINE_CERT'], os.environ['FAULTLINE_KEY'] or None)
    return context


class Connection(pymysql.connections.Connection):  # type: ignore[misc]
    def _request_authentication(self) -> None:
        """PyMySQL would log in without TLS if the server lacks it."""
        if self.ssl and not self.server_capabilities & pymysql.constants.CLIENT.SSL:
            raise NoTls('the server does not offer TLS')
        super()._request_authentication()


def is_fatal(error: Exception) -> bool:
    return isinstance(error, NoTls) or error.args[0] in REFUSALS or 'CERTIFICATE_VERIFY_FAILED' in str(error)


class Session:
    def __init__(self) -> None:
        password = os.environ.get('FAULTLINE_PASSWORD') or os.environ.get('MYSQL_PWD', '')
        self.connection = Connection(host=HOST, port=int(PORT), user=os.environ.get('FAULTLINE_USER') or USER, password=password,
                                     ssl=tls_context(), autocommit=True, connect_timeout=2, read_timeout=float(TIMEOUT))
        if SNAPSHOT_ISOLATION != 'server':
            self.query('set innodb_snapshot_isolation = %s', SNAPSHOT_ISOLATION)
        if SYNC_WAIT != 'server':
            self.query('set wsrep_sync_wait = %s', int(SYNC_WAIT))
        self.query('set session transaction isolation level repeatable read')

    def query(self, sql: str, *arguments: Any) -> Any:
        """The last column of the first row, if there is one."""
        with self.connection.cursor() as cursor:
            cursor.execute(sql, arguments or None)
            row = cursor.fetchone()
        return row and row[-1]

    def step(self, name: str, f: str, value: Any) -> Any:
        """A register is stored as "7", a list as ",1,2"."""
        if f == 'r':
            text = self.query(f'select value from {TABLE} where name = %s', name)
            return text and json.loads(f'[{text[1:]}]' if text.startswith(',') else text)
        new, update = (str(value), 'values(value)') if f == 'w' else (f',{value}', 'concat(value, values(value))')
        self.query(f'insert into {TABLE} values (%s, %s) on duplicate key update value = {update}', name, new)
        return value

    def balance(self, key: str, account: int) -> int:
        found = self.step(f'{key}/{account}', 'r', None)
        return 10 if found is None else int(found)

    def operate(self, f: str, key: str, value: Any, kind: str | None) -> Any:
        if f == 'txn':
            return [[step, k, self.step(f'{key}/{k}', step, v)] for step, k, v in value]
        if f == 'read':
            return [self.balance(key, account) for account in range(8)] if kind == 'bank' else self.step(key, 'r', None)
        if f == 'transfer':
            source, target = self.balance(key, value['from']), self.balance(key, value['to'])
            if source < value['amount']:
                raise Refused('precondition-failed')
            self.step(f'{key}/{value["from"]}', 'w', source - value['amount'])
            self.step(f'{key}/{value["to"]}', 'w', target + value['amount'])
        elif f == 'write':
            self.step(key, 'w', value)
        else:
            raise Refused('unsupported')
        return None

    def members(self) -> dict[str, Any]:
        """The nodes of the primary component, by their client addresses. An arbitrator has none, and is left out."""
        with self.connection.cursor() as cursor:
            cursor.execute("show status where variable_name in ('wsrep_cluster_status', 'wsrep_incoming_addresses', 'wsrep_local_index')")
            shown = {name.removeprefix('wsrep_'): text for name, text in cursor.fetchall()}
        if shown.get('cluster_status') != 'Primary':
            raise Refused('it is in no primary component')
        addresses = shown['incoming_addresses'].split(',')
        listed = [address for address in addresses if address]
        if len(set(listed)) < len(listed) or 'AUTO' in listed:
            raise Refused('the nodes have no distinct wsrep_node_incoming_address')
        # MariaDB writes the port 0 unless wsrep_node_incoming_address has one.
        named = [re.sub(r':0$', f':{PORT}', address) for address in addresses]
        return {'id': named[int(shown['local_index'])], 'members': [address for address in named if address]}

    def administer(self, f: str, value: Any) -> Any:
        if f == 'members':
            return self.members()
        if f == 'status':
            return {'state': self.query("show status like 'wsrep_local_state_comment'")}
        if f == 'settings':
            return {name: self.query('show variables where variable_name = %s', name) for name in SETTINGS}
        if f == 'desync':
            self.query('set global wsrep_desync = %s', value)
        elif f == 'setup':
            self.query(f'create table if not exists {TABLE} (name varchar(190) primary key, value text not null)')
        else:
            self.query(f'drop database if exists {DATABASE}')
        return None


def main() -> None:
    session = None
    for line in sys.stdin:
        request, is_committing = json.loads(line), False
        try:
            session = session or Session()
            if request['f'] == 'setup':
                session.query(f'create database if not exists {DATABASE}')
                is_committing = True  # The database stays even if its table cannot be created.
            if request['f'] in ('status', 'members', 'settings', 'desync', 'setup', 'teardown'):
                reply = {'type': 'ok', 'value': session.administer(request['f'], request['value'])}
            else:
                session.query('start transaction with consistent snapshot')
                reply = {'type': 'ok', 'value': session.operate(request['f'], request['key'], request['value'], request.get('object'))}
                is_committing = True
                session.query('commit')
        except (Refused, pymysql.Error) as error:
            is_conflict = error.args[0] in CONFLICTS
            is_lost = request['f'] == 'setup' and session is not None and not is_fatal(error)
            reply = {'type': 'info' if is_lost or (is_committing and not is_conflict) else 'fail', 'fatal': is_fatal(error),
                     'error': 'conflict' if is_conflict else ' '.join(map(str, error.args))}
            try:
                if session is not None:
                    session.query('rollback')
            except pymysql.Error:
                session = None  # closing the connection rolls back too
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
