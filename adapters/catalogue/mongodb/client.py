"""MongoDB client. It talks to one member, in a database of the run's own, and sends commands so that nothing is retried."""
import json
import os
import sys
from typing import Any

import pymongo

ADDRESS, USER, OPTIONS, RUN, TIMEOUT, W, READ_CONCERN = sys.argv[1:]
WRITE_CONCERN = {'w': int(W) if W.isdigit() else W}
LOGIN = {'username': USER, 'password': os.environ.get('MONGODB_PASSWORD', '')} if USER else {}


class Refused(Exception):
    """The operation changed nothing."""


class Member:
    def __init__(self) -> None:
        self.client = pymongo.MongoClient(f'mongodb://{ADDRESS}/?{OPTIONS}', directConnection=True, retryReads=False, retryWrites=False,
                                          serverSelectionTimeoutMS=500, connectTimeoutMS=1000,
                                          socketTimeoutMS=int(1000 * float(TIMEOUT)), **LOGIN)
        self.database = self.client[f'faultline_{RUN}']
        self.may_have_written = False

    def find(self, name: str, **more: Any) -> Any:
        found = self.database.command('find', 'objects', filter={'_id': name}, singleBatch=True, **more)['cursor']['firstBatch']
        return found[0]['value'] if found else None

    def update(self, query: dict[str, Any], operator: str, value: Any, **more: Any) -> int:
        change = {'q': query, 'u': {operator: {'value': value}}, 'upsert': 'value' not in query}
        reply = self.database.command('update', 'objects', updates=[change], **more)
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

    def perform(self, f: str, key: str, value: Any) -> Any:
        admin = self.client.admin
        hello = admin.command('isMaster')
        if f == 'status':
            role = 'primary' if hello['ismaster'] else 'secondary' if hello.get('secondary') else 'other'
            return {'role': role, 'term': int(str(hello['electionId'])[8:], 16) if role == 'primary' else None}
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
            self.update({'_id': key}, '$push' if f == 'add' else '$set', value, writeConcern=WRITE_CONCERN)
        elif f == 'cas':
            if not self.update({'_id': key, 'value': value[0]}, '$set', value[1], writeConcern=WRITE_CONCERN):
                raise Refused('conflict')  # a deposed primary may find none in old data, so this is not precondition-failed
        elif f == 'teardown':
            self.database.command('dropDatabase')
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
            reply = {'type': 'ok', 'value': member.perform(request['f'], request['key'], request['value'])}
        except Refused as error:
            reply = {'type': 'fail', 'error': str(error)}
        except pymongo.errors.PyMongoError as error:
            is_conflict = getattr(error, 'code', None) == 112 and not member.may_have_written
            reply = {'type': 'info' if member.may_have_written else 'fail', 'error': 'conflict' if is_conflict else str(error)}
            # A connection that was opened during a rollback never learns that the member has sessions.
            if isinstance(error, pymongo.errors.ConfigurationError):
                member.client.close()
                member = Member()
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
