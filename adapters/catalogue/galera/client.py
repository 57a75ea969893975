"""MariaDB client. One operation is one transaction in a database of the run's own; nothing is retried."""
import json
import os
import sys
from typing import Any

import pymysql

HOST, PORT, USER, RUN, TIMEOUT, SNAPSHOT_ISOLATION, SYNC_WAIT = sys.argv[1:]
DATABASE = f'`faultline_{RUN}`'
TABLE = DATABASE + '.objects'
CONFLICTS = (1020, 1213)  # the row has changed since the snapshot; deadlock, or certification lost


class Refused(Exception):
    """The operation changed nothing."""


class Session:
    def __init__(self) -> None:
        self.connection = pymysql.connect(host=HOST, port=int(PORT), user=USER, password=os.environ.get('MYSQL_PWD', ''),
                                          autocommit=True, connect_timeout=2, read_timeout=float(TIMEOUT))
        self.query('set innodb_snapshot_isolation = %s, wsrep_sync_wait = %s', SNAPSHOT_ISOLATION, int(SYNC_WAIT))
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

    def administer(self, f: str, value: Any) -> Any:
        if f == 'status':
            return {'state': self.query("show status like 'wsrep_local_state_comment'")}
        if f == 'desync':
            self.query('set global wsrep_desync = %s', value)
        elif f == 'setup':
            self.query(f'create database if not exists {DATABASE}')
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
            if request['f'] in ('status', 'desync', 'setup', 'teardown'):
                reply = {'type': 'ok', 'value': session.administer(request['f'], request['value'])}
            else:
                session.query('start transaction with consistent snapshot')
                reply = {'type': 'ok', 'value': session.operate(request['f'], request['key'], request['value'], request.get('object'))}
                is_committing = True
                session.query('commit')
        except (Refused, pymysql.Error) as error:
            is_conflict = error.args[0] in CONFLICTS
            reply = {'type': 'info' if is_committing and not is_conflict else 'fail',
                     'error': 'conflict' if is_conflict else ' '.join(map(str, error.args))}
            try:
                if session is not None:
                    session.query('rollback')
            except pymysql.Error:
                session = None  # closing the connection rolls back too
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
