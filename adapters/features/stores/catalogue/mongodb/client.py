"""MongoDB client. It talks to one member, in a collection of the run's own, and sends commands so that nothing is retried."""
import json
import os
import pathlib
import sys
from typing import Any

import pymongo

ADDRESS, USER, OPTIONS, DATABASE, RUN, TIMEOUT, W, READ_CONCERN = sys.argv[1:]
COLLECTION = f'faultline_{RUN}'
WRITE_CONCERN = {} if W == 'server' else {'w': int(W) if W.isdigit() else W}
OF_WRITES = {'writeConcern': WRITE_CONCERN} if WRITE_CONCERN else {}
UNAUTHORIZED, LOGIN_FAILED = 13, 18


class Refused(Exception):
    """The operation changed nothing."""


def access() -> dict[str, Any]:
    given = {name: os.environ.get(f'FAULTLINE_{name.upper()}', '') for name in ('user', 'password', 'tls', 'cacert', 'cert', 'key')}
    options: dict[str, Any] = {}
    if user := given['user'] or USER:
        options |= {'username': user, 'password': given['password'] or os.environ.get('MONGODB_PASSWORD', '')}
    if given['tls']:
        options['tls'] = True
    if given['cacert']:
        options['tlsCAFile'] = given['cacert']
    if given['cert']:
        # The driver wants the certificate and its key in one file. This one is never on a disk.
        both = os.memfd_create('certificate')
        os.write(both, b'\n'.join(pathlib.Path(given[name]).read_bytes() for name in ('cert', 'key') if given[name]))
        options['tlsCertificateKeyFile'] = f'/proc/self/fd/{both}'
    return options


ACCESS = access()


class Member:
    def __init__(self) -> None:
        self.client = pymongo.MongoClient(f'mongodb://{ADDRESS}/?{OPTIONS}', directConnection=True, retryReads=False, retryWrites=False,
                                          serverSelectionTimeoutMS=500, connectTimeoutMS=1000,
                                          socketTimeoutMS=int(1000 * float(TIMEOUT)), **ACCESS)
        self.database = self.client[DATABASE]
        self.may_have_written = False

    def find(self, name: str, **more: Any) -> Any:
        found = self.database.command('find', COLLECTION, filter={'_id': name}, singleBatch=True, **more)['cursor']['firstBatch']
        return found[0]['value'] if found else None

    def update(self, query: dict[str, Any], operator: str, value: Any, **more: Any) -> int:
        change = {'q': query, 'u': {operator: {'value': value}}, 'upsert': 'value' not in query}
        reply = self.database.command('update', COLLECTION, updates=[change], **more)
        return int(checked(reply)['n'])

    def transact(self, table: str, steps: list[list[Any]]) -> list[list[Any]]:
        with self.client.start_session(causal_consistency=False) as session:
            session.start_transaction(pymongo.read_concern.ReadConcern('snapshot'), pymongo.WriteConcern(**WRITE_CONCERN))
            for step in steps:
                name = f'{table}/{step[1]}'
                if step[0] == 'r':
                    step[2] = self.find(name, session=session)
                else:
                    self.update({'_id': name}, '$push' if step[0] == 'append' else '$set', step[2], session=session)
            self.may_have_written = True
            session.commit_transaction()  # the driver may send it twice, which the server recognises
        return steps

    def write_concern(self) -> Any:
        if WRITE_CONCERN:
            return WRITE_CONCERN
        try:
            return self.client.admin.command('getDefaultRWConcern').get('defaultWriteConcern', {'w': 1})
        except pymongo.errors.OperationFailure:
            return "the server's, which this user may not read"

    def members(self, hello: dict[str, Any]) -> dict[str, Any]:
        if 'setName' not in hello:
            return {}
        try:
            listed = self.client.admin.command('replSetGetConfig')['config']['members']
        except pymongo.errors.OperationFailure:
            # Any user sees the members that are not hidden, but not their votes.
            visible = [host for kind in ('hosts', 'passives', 'arbiters') for host in hello.get(kind, [])]
            return {'id': hello.get('me'), 'members': visible}
        return {'id': hello.get('me'), 'members': [member['host'] for member in listed],
                'voters': [member['host'] for member in listed if member['votes']]}

    def perform(self, f: str, key: str, value: Any) -> Any:
        admin = self.client.admin
        hello = admin.command('isMaster')
        if f == 'status':
            role = 'primary' if hello['ismaster'] else 'secondary' if hello.get('secondary') else 'other'
            return {'role': role, 'term': int(str(hello['electionId'])[8:], 16) if role == 'primary' else None}
        if f == 'members':
            return self.members(hello)
        if f == 'settings':
            return {'writeConcern': self.write_concern()}
        if f == 'form':
            members = [{'_id': number, 'host': host} for number, host in enumerate(value.split(','))]
            settings = {'electionTimeoutMillis': 2000, 'heartbeatIntervalMillis': 500}
            return 'setName' in hello or admin.command('replSetInitiate', {'_id': RUN, 'members': members, 'settings': settings})['ok']
        # With a direct connection, the driver lets a secondary serve reads.
        if not hello['ismaster']:
            raise Refused('not-leader')
        if f == 'txn':
            return self.transact(key, value)
        if f == 'read':
            return self.find(key, readConcern={'level': READ_CONCERN})
        self.may_have_written = True
        if f in ('write', 'add', 'setup'):
            self.update({'_id': key}, '$push' if f == 'add' else '$set', value, **OF_WRITES)
        elif f == 'cas':
            if not self.update({'_id': key, 'value': value[0]}, '$set', value[1], **OF_WRITES):
                raise Refused('conflict')  # a deposed primary may find none in old data, so this is not precondition-failed
        elif f == 'teardown':
            self.database.drop_collection(COLLECTION)
        elif f == 'step-down':
            admin.command('replSetStepDown', 3, secondaryCatchUpPeriodSecs=2)
        else:
            raise Refused('unsupported')
        return None


def checked(reply: dict[str, Any]) -> dict[str, Any]:
    """A command succeeds even if its write, or the wait for its replication, does not."""
    for error in [*reply.get('writeErrors', []), reply.get('writeConcernError')]:
        if error:
            raise pymongo.errors.OperationFailure(error['errmsg'], error['code'], error)
    return reply


def main() -> None:
    member = Member()
    for line in sys.stdin:
        request = json.loads(line)
        member.may_have_written = False
        try:
            reply: dict[str, Any] = {'type': 'ok', 'value': member.perform(request['f'], request['key'], request['value'])}
        except Refused as error:
            reply = {'type': 'fail', 'error': str(error)}
        except pymongo.errors.PyMongoError as error:
            is_conflict = getattr(error, 'code', None) == 112 and not member.may_have_written
            is_refusal = getattr(error, 'code', None) in (UNAUTHORIZED, LOGIN_FAILED)
            is_distrusted = 'certificate verify failed' in str(error) or "doesn't match" in str(error)
            # Only `setup` counts as undone then: a commit may have been sent twice, and only the second one refused.
            may_have_written = member.may_have_written and not (is_refusal and request['f'] == 'setup')
            reply = {'type': 'info' if may_have_written else 'fail', 'error': 'conflict' if is_conflict else str(error),
                     'fatal': is_refusal or is_distrusted}
            # A connection that was opened during a rollback never learns that the member has sessions.
            if isinstance(error, pymongo.errors.ConfigurationError):
                member.client.close()
                member = Member()
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
