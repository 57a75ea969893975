"""Cassandra client. It uses one coordinator and never retries. A key is a row, and a value is stored as text."""
import json
import sys
import uuid
from typing import Any

from cassandra import ConsistencyLevel, Unavailable
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable
from cassandra.policies import FallthroughRetryPolicy, WhiteListRoundRobinPolicy
from cassandra.query import SimpleStatement

HOST, PORT, TIMEOUT, LEVEL, TIMESTAMPS, RUN = sys.argv[1:]
KEYSPACE = f'faultline_{RUN}'
TABLE = f'{KEYSPACE}.t'
READ = ConsistencyLevel.name_to_value[LEVEL.upper()]
WRITE = ConsistencyLevel.ONE if LEVEL == 'one' else ConsistencyLevel.QUORUM
THROUGH_PAXOS = ' IF unused = null' if LEVEL == 'serial' else ''  # The condition always holds.


def connect() -> Any:
    profile = ExecutionProfile(WhiteListRoundRobinPolicy([HOST]), FallthroughRetryPolicy(), request_timeout=float(TIMEOUT))
    session = Cluster([HOST], int(PORT), protocol_version=4, execution_profiles={EXEC_PROFILE_DEFAULT: profile},
                      schema_metadata_enabled=False, token_metadata_enabled=False, monitor_reporting_enabled=False,
                      connect_timeout=float(TIMEOUT) / 2, max_schema_agreement_wait=0).connect()
    session.use_client_timestamp = TIMESTAMPS == 'client'
    return session


def stored(value: Any) -> str | None:
    return None if value is None else json.dumps(value)


def perform(session: Any, f: str, key: str, value: Any, is_set: bool) -> dict[str, Any]:
    def run(text: str, *values: str | None, level: int = WRITE) -> Any:
        return session.execute(SimpleStatement(text, consistency_level=level), values).one()

    # On a busy machine a node can miss the schema for minutes, so each one creates what it lacks, once it sees the others.
    if f in ('setup', 'ready'):
        run("SELECT status FROM system_distributed.view_build_status WHERE keyspace_name = 'a' AND view_name = 'a'", level=ConsistencyLevel.THREE)
        run(f"CREATE KEYSPACE IF NOT EXISTS {KEYSPACE} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 3}}")
        # With a fixed id, all nodes create the same table.
        run(f'CREATE TABLE IF NOT EXISTS {TABLE} (k text PRIMARY KEY, v text, s set<text>, unused int) '
            f'WITH id = {uuid.uuid5(uuid.NAMESPACE_OID, TABLE)}')
    elif f == 'teardown':
        run(f'DROP KEYSPACE IF EXISTS {KEYSPACE}')
    elif f == 'read':
        register, elements = run(f'SELECT v, s FROM {TABLE} WHERE k = %s', key, level=READ) or (None, None)
        return {'type': 'ok', 'value': [json.loads(one) for one in elements or []] if is_set else json.loads(register or 'null')}
    elif f == 'write':
        run(f'UPDATE {TABLE} SET v = %s WHERE k = %s{THROUGH_PAXOS}', stored(value), key)
    elif f == 'add':
        run(f'UPDATE {TABLE} SET s = s + {{%s}} WHERE k = %s{THROUGH_PAXOS}', stored(value), key)
    elif f != 'cas':
        return {'type': 'fail', 'error': 'unsupported'}
    elif not run(f'UPDATE {TABLE} SET v = %s WHERE k = %s IF v = %s', stored(value[1]), key, stored(value[0])).applied:
        return {'type': 'fail', 'error': 'precondition-failed'}
    return {'type': 'ok'}


def main() -> None:
    session = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            session = session or connect()
            reply = perform(session, request['f'], str(request['key']), request['value'], request.get('object') == 'set')
        except Exception as error:  # The driver's errors have no common base.
            # Paxos may find replicas unavailable after it has proposed.
            is_certain = not session or isinstance(error, Unavailable) and not THROUGH_PAXOS and request['f'] != 'cas'
            reply = {'type': 'fail' if is_certain else 'info', 'error': type(error).__name__}
            print(repr(error)[:300], file=sys.stderr, flush=True)
            if session and isinstance(error, NoHostAvailable):
                session.cluster.shutdown()
                session = None
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
