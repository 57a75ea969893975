"""PostgreSQL client. One operation is one transaction on one table of the run's own; nothing is retried."""
import json
import os
import ssl
import sys
from typing import Any

import psycopg2

HOST, PORT, USER, DATABASE, RUN, ISOLATION, COMMIT, READS = sys.argv[1:]
TABLE = f'"faultline_{RUN}"'
CONTENTS = 'coalesce(to_json(items), to_json(value))'
ROLLED_BACK = ('40001', '40P01')  # serialization failure, deadlock
NO_PRIVILEGE = '42501'
# An error of a connection has no code.
REFUSALS = ('authentication failed', 'no password supplied', 'pg_hba.conf', 'certificate', 'does not support SSL', ' alert ',
            'does not exist', 'permission denied', 'not permitted to log in')
SETTINGS = ('synchronous_commit', 'fsync', 'full_page_writes', 'synchronous_standby_names')


class Refused(Exception):
    """The operation changed nothing."""


class Unsafe(Refused):
    """A run would harm this database."""


def access() -> dict[str, str]:
    """What the options do not say, libpq takes from its own variables."""
    given = {name: os.environ.get(f'FAULTLINE_{name.upper()}', '') for name in ('user', 'password', 'tls', 'cacert', 'cert', 'key')}
    options = {'user': given['user'] or USER, 'password': given['password']}
    if given['tls']:
        authorities = given['cacert'] or os.environ.get('PGSSLROOTCERT') or ssl.get_default_verify_paths().cafile
        options |= {'sslmode': 'verify-full', 'gssencmode': 'disable', 'sslrootcert': authorities, 'sslcert': given['cert'],
                    'sslkey': given['key']}
    return {name: text for name, text in options.items() if text}


class Session:
    def __init__(self) -> None:
        self.connection = psycopg2.connect(host=HOST, port=PORT, dbname=DATABASE, connect_timeout=2, **access())
        self.connection.autocommit = True
        self.cursor = self.connection.cursor()
        if COMMIT != 'server':
            self.query(f'set synchronous_commit = {COMMIT}')
        self.is_standby = True  # a primary stays one as long as the connection lasts

    def query(self, sql: str, *arguments: Any) -> Any:
        """The first column of the first row, if there is one."""
        self.cursor.execute(sql, arguments)
        row = self.cursor.fetchone() if self.cursor.description else None
        return row and row[0]

    def step(self, name: str, f: str, value: Any) -> Any:
        if f == 'r':
            return self.query(f'select {CONTENTS} from {TABLE} where name = %s', name)
        column, new, update = ('value', value, '') if f == 'w' else ('items', [value], 't.items ||')
        self.query(f'insert into {TABLE} as t (name, {column}) values (%s, %s) '
                   f'on conflict (name) do update set {column} = {update} excluded.{column}', name, new)
        return value

    def balance(self, key: str, account: int) -> int:
        found = self.step(f'{key}/{account}', 'r', None)
        return 10 if found is None else int(found)

    def operate(self, f: str, key: str, value: Any, kind: str | None) -> Any:
        if f == 'txn' and len(value) > 4 and all(step[0] == 'r' for step in value):  # a wide read, in one round trip
            found = self.query(f'select json_object_agg(name, {CONTENTS}) from {TABLE} where name = any(%s)',
                               [f'{key}/{k}' for _, k, _ in value]) or {}
            return [['r', k, found.get(f'{key}/{k}')] for _, k, _ in value]
        if f == 'txn':
            return [[step, k, self.step(f'{key}/{k}', step, v)] for step, k, v in value]
        if f == 'read':
            return [self.balance(key, account) for account in range(8)] if kind == 'bank' else self.step(key, 'r', None)
        if f == 'transfer':
            source, target = self.balance(key, value['from']), self.balance(key, value['to'])
            if source < value['amount']:
                raise Refused('precondition-failed')
            for account, balance in sorted([(value['from'], source - value['amount']), (value['to'], target + value['amount'])]):
                self.step(f'{key}/{account}', 'w', balance)
        elif f == 'cas':
            if not self.query(f'update {TABLE} set value = %s where name = %s and value = %s returning 1', value[1], key, value[0]):
                raise Refused('precondition-failed')
        elif f in ('write', 'add'):
            self.step(key, 'w' if f == 'write' else 'append', value)
        else:
            raise Refused('unsupported')
        return None

    def create_table(self) -> None:
        """A subscriber stops at the first change of a table that it lacks, so a published table is never committed."""
        self.query('begin')
        self.query(f'create table if not exists {TABLE} (name text primary key, value bigint, items bigint[])')
        if publication := self.query('select pubname from pg_publication_tables where tablename = %s', f'faultline_{RUN}'):
            raise Unsafe(f'the publication {publication} would include the table of this run, which halts its subscribers; '
                         'choose another database with --set database=NAME')

    def administer(self, f: str, value: Any) -> Any:
        if f == 'settings':
            return {name: self.query(f'show {name}') or "''" for name in SETTINGS}
        if f == 'status':
            if self.query('select pg_is_in_recovery()'):
                return {'role': 'standby', 'timeline': None}
            return {'role': 'primary', 'timeline': int(self.query('select pg_walfile_name(pg_current_wal_lsn())')[:8], 16)}
        if f == 'form':
            standbys = int(value['nodes']) - 1
            if self.query("select count(*) from pg_stat_replication where state = 'streaming'") < standbys:
                raise Refused('a standby is not streaming')
            if standbys and value['replication'] == 'synchronous':
                self.query("alter system set synchronous_standby_names = 'n2'")
                self.query('select pg_reload_conf()')
                if not self.query("select count(*) from pg_stat_replication where sync_state = 'sync'"):
                    raise Refused('n2 is not synchronous')
            return None
        self.query({'teardown': f'drop table if exists {TABLE}', 'checkpoint': 'checkpoint', 'promote': 'select pg_promote()'}[f])
        return None


def answer(session: Session, request: dict[str, Any]) -> dict[str, Any]:
    is_committing = False
    try:
        if request['f'] == 'setup':
            session.create_table()
            is_committing = True
            session.query('commit')
            return {'type': 'ok'}
        if request['f'] in ('status', 'form', 'settings', 'teardown', 'checkpoint', 'promote'):
            return {'type': 'ok', 'value': session.administer(request['f'], request['value'])}
        session.is_standby = session.is_standby and session.query('select pg_is_in_recovery()')
        if session.is_standby and READS == 'leader':
            raise Refused('not-leader')
        level = 'repeatable-read' if session.is_standby and ISOLATION == 'serializable' else ISOLATION
        session.query('begin isolation level ' + level.replace('-', ' '))
        value = session.operate(request['f'], request['key'], request['value'], request.get('object'))
        is_committing = True
        session.connection.notices.clear()
        session.query('commit')
        # A commit whose wait for the standby is cancelled succeeds, with a warning.
        if any('WARNING' in notice for notice in session.connection.notices):
            return {'type': 'info', 'error': session.connection.notices[-1]}
        return {'type': 'ok', 'value': value}
    except (Refused, psycopg2.Error) as error:
        is_conflict = getattr(error, 'pgcode', None) in ROLLED_BACK
        is_fatal = isinstance(error, Unsafe) or getattr(error, 'pgcode', None) == NO_PRIVILEGE
        try:
            if session.connection.get_transaction_status() != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
                session.query('rollback')
        except psycopg2.Error:
            session.connection.close()
        return {'type': 'info' if is_committing and not is_conflict else 'fail', 'fatal': is_fatal,
                'error': 'conflict' if is_conflict else str(error).partition('\n')[0]}


def main() -> None:
    session = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if session is None or session.connection.closed:
                session = Session()
            reply = answer(session, request)
        except psycopg2.Error as error:
            reply = {'type': 'fail', 'error': str(error).partition('\n')[0], 'fatal': any(words in str(error) for words in REFUSALS)}
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
