"""--endpoints against real servers of the catalogue, with TLS and passwords. A system that is not installed is skipped."""
import json
import os
import random
import shutil
import signal
import subprocess
import urllib.request

from as_a_user import AsAUser, free_port

PASSWORD = 'pass:word+nobody-sees'
QUIET = {'stdout': subprocess.DEVNULL, 'stderr': subprocess.DEVNULL}


class Deployment(AsAUser):
    target = ''

    def setUp(self):
        super().setUp()
        self.environment['PATH'] += ':' + os.environ['PATH']
        entry = json.loads(self.sh(f'faultline targets {self.target} --json'))['targets'][0]
        if not entry['installed']:
            self.skipTest(f'{self.target} is not installed: {entry["remedy"]}')
        self.port = free_port()
        self.plain = f'--target {self.target} --endpoints 127.0.0.1:{self.port}'
        self.secure = f'{self.plain} --cacert ca.crt --user tester:{PASSWORD}'
        new_key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'
        signed = '-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE'
        self.sh(f'''for name in ca other; do
                      openssl req -x509 {new_key} -subj /CN=$name -addext keyUsage=keyCertSign -keyout $name.key -out $name.crt
                    done
                    openssl req -x509 {new_key} {signed} -subj /CN=server -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.crt
                    openssl req -x509 {new_key} {signed} -subj /CN=tester -keyout client.key -out client.crt''')

    def succeeds(self, command):
        self.sh(command, None)
        return self.code == 0

    def passes(self, options):
        result = self.valid(f'{options} --concurrency 2', 2)
        self.assertNotIn(PASSWORD, self.said)
        self.announced = self.said
        self.sh(f'grep -rF {PASSWORD} runs', 1)
        return result

    def is_refused(self, options, pattern):
        self.expect(f'faultline run {options} --time-limit 2s', 3, 'the client cannot use the cluster: .*' + pattern)
        self.assertNotIn('left behind', self.said)

    def checks_certificate_and_password(self, failed_logins, more=''):
        """Neither a wrong authority nor a wrong name gets as far as a login, and a wrong password is tried once."""
        wrong = f'{self.plain} {more} --user tester:not-the-password'
        before = failed_logins()
        self.is_refused(f'{wrong} --cacert other.crt', 'certificate verify failed')
        self.is_refused(f'{wrong.replace("127.0.0.1", "localhost")} --cacert ca.crt', 'match')
        self.assertEqual(failed_logins(), before)
        self.is_refused(f'{wrong} --cacert ca.crt', '(?i:auth|denied|wrongpass)')
        self.eventually(lambda: failed_logins() > before)
        self.assertEqual(failed_logins(), before + 1)

    def heals_a_killed_run(self, has_data, more=''):
        run = self.start(f'faultline run {self.secure} {more} --concurrency 2 --time-limit 10m', **QUIET)
        self.eventually(has_data)
        run.kill()
        run.wait()
        self.sh(f'grep -rF {PASSWORD} state', 1)
        self.expect('faultline doctor --heal', 3, f'remains: .*faultline.* at 127.0.0.1:{self.port}.*with --user')
        self.assertTrue(has_data())
        self.expect(f'faultline doctor --heal --endpoints 127.0.0.1:{self.port} --user tester:{PASSWORD}', 0, 'removed .*faultline')
        self.assertFalse(has_data())


class Postgres(Deployment):
    target = 'postgres'

    def setUp(self):
        super().setUp()
        self.programs = self.sh('dirname "$(realpath "$(command -v postgres || ls -d /usr/lib/postgresql/*/bin/postgres | tail -1)")"').strip()
        self.as_owner = 'setpriv --reuid nobody --regid nogroup --clear-groups' if os.geteuid() == 0 else ''
        self.sh('mkdir pg' + ('; chown nobody pg server.key' if self.as_owner else ''))
        self.sh(f'{self.as_owner} {self.programs}/initdb -D pg -U postgres --locale=C --no-sync')
        self.write('pg/pg_hba.conf', 'host all postgres 127.0.0.1/32 trust\nhostssl certified tester 127.0.0.1/32 cert\n'
                                     'hostssl all tester 127.0.0.1/32 scram-sha-256\n')

    def serve(self, flags=''):
        self.server = self.start(f'{self.as_owner} {self.programs}/postgres -D pg -h 127.0.0.1 -p {self.port} -k "" -c ssl=on {flags} '
                                 f'-c ssl_cert_file=../server.crt -c ssl_key_file=../server.key -c ssl_ca_file=../ca.crt 2>>log')
        self.addCleanup(self.server.wait)
        self.addCleanup(self.server.send_signal, signal.SIGINT)
        self.eventually(lambda: self.succeeds(f'{self.programs}/pg_isready -h 127.0.0.1 -p {self.port} -U postgres'))

    def sql(self, text, database='postgres'):
        return self.sh(f'{self.programs}/psql -h 127.0.0.1 -p {self.port} -U postgres -At -d {database} -c "{text}"').strip()

    def tables(self):
        return self.sql("select tablename from pg_tables where tablename like 'faultline%'")

    def test_real_postgres_with_tls_and_a_password(self):
        self.serve()
        self.sql(f"create user tester password '{PASSWORD}'; revoke create on schema public from public")
        self.is_refused(self.secure, 'permission denied for schema public')
        self.sql('grant create on schema public to tester')
        self.passes(self.secure)
        self.assertRegex(self.announced, r'the run creates the table faultline_\w{8} in the database postgres at 127')
        self.assertEqual(self.tables(), '')
        self.sh(f'faultline doctor {self.secure}')
        self.checks_certificate_and_password(lambda: self.read('log').count('password authentication failed'))
        self.heals_a_killed_run(self.tables)
        self.sql('create database certified owner tester')
        self.passes(f'{self.plain} --set database=certified --user tester --cacert ca.crt --cert client.crt --key client.key')

    def test_real_postgres_whose_new_tables_are_published_is_refused(self):
        self.serve('-c wal_level=logical')
        self.sql('create table theirs (id int primary key); create publication of_one for table theirs')
        self.passes(self.plain)
        self.sql("select pg_create_logical_replication_slot('watching', 'test_decoding')")
        for scope in ('all tables', 'tables in schema public'):
            self.sql(f'drop publication if exists wide; create publication wide for {scope}')
            self.is_refused(self.plain, 'the publication wide would include .* --set database=NAME')
        changes = "select data from pg_logical_slot_peek_changes('watching', null, null)"
        self.assertNotIn('faultline', self.sql(changes) + self.tables())
        self.sql('create database spare')
        self.passes(f'{self.plain} --set database=spare')

    def test_real_postgres_keeps_its_synchronous_commit(self):
        flags = '-c synchronous_commit=off -c wal_writer_delay=10s'
        self.serve(flags)
        for options, setting, code in (('', 'off', 1), ('--set commit=on', 'on', 0)):
            run = self.start(f'faultline run {self.plain} {options} --workload set --concurrency 2 --time-limit 8s --json >result 2>notes')
            self.eventually(self.tables)
            self.sql('checkpoint')
            self.eventually(lambda: int(self.sql(f'select coalesce(sum(cardinality(items)), 0) from {self.tables()}')) >= 20)
            self.server.send_signal(signal.SIGQUIT)
            self.server.wait()
            self.serve(flags)
            self.assertEqual(run.wait(), code, self.read('notes'))
            self.assertIn(f'synchronous_commit={setting}', json.loads(self.read('result'))['versions']['server settings'])
            self.assertRegex(self.read('notes'), f'server settings: .*synchronous_commit={setting}')


class Galera(Deployment):
    target = 'galera'

    def serve(self, flags):
        provider = self.sh('ls /usr/lib/galera/libgalera_smm.so /usr/lib64/galera*/libgalera_smm.so || true').split()[0]
        common = f'--no-defaults --datadir={self.folder}/db --innodb-log-file-size=16M --user=$(id -un)'
        self.sh(f'mariadb-install-db {common} --skip-test-db --auth-root-authentication-method=normal')
        self.start(f'mariadbd {common} --bind-address=127.0.0.1 --port={self.port} --socket={self.folder}/socket --skip-name-resolve '
                   f'--binlog-format=ROW --wsrep-on --wsrep-provider={provider} --wsrep-cluster-address=gcomm:// --wsrep-node-address=127.0.0.1 '
                   f'--wsrep-provider-options="gcache.size=16M;gmcast.listen_addr=tcp://127.0.0.1:{free_port()}" {flags} 2>log')
        self.eventually(lambda: self.succeeds('mariadb --no-defaults -S socket -u root -e "select 1 from mysql.user"'), lambda: self.read('log'))
        self.sql(f"create user tester identified by '{PASSWORD}'; grant create, drop, select, insert, update on \\`faultline\\_%\\`.* to tester")

    def sql(self, text):
        return self.sh(f'mariadb --no-defaults -S socket -u root -N -e "{text}"').strip()

    def databases(self):
        return self.sql("show databases like 'faultline%'")

    def failed_logins(self):
        return self.read('log').count('Access denied')

    def test_real_galera_keeps_its_settings_with_tls_and_a_password(self):
        self.serve(f'--ssl-cert={self.folder}/server.crt --ssl-key={self.folder}/server.key --require-secure-transport '
                   '--innodb-snapshot-isolation=OFF --wsrep-sync-wait=0')
        for options, expected in (('', 'innodb_snapshot_isolation=OFF, wsrep_sync_wait=0'),
                                  ('--set snapshot-isolation=ON --set sync-wait=1', 'innodb_snapshot_isolation=ON, wsrep_sync_wait=1')):
            self.assertIn(expected, self.passes(f'{self.secure} --workload register {options}')['versions']['server settings'])
        self.assertEqual(self.databases(), '')
        self.checks_certificate_and_password(self.failed_logins)
        self.heals_a_killed_run(self.databases)

    def test_real_galera_without_tls_gets_no_login_that_asked_for_it(self):
        self.serve('')
        self.is_refused(self.secure, 'does not offer TLS')
        self.passes(f'{self.plain} --user tester:{PASSWORD} --workload register')


class MongoDb(Deployment):
    target = 'mongodb'

    def as_admin(self, expression, login='username="admin", password="admin-password",'):
        self.write('ask.py', f'''import pymongo
client = pymongo.MongoClient("127.0.0.1", {self.port}, {login} directConnection=True, tls=True, tlsCAFile="ca.crt",
                             tlsCertificateKeyFile="client.pem", serverSelectionTimeoutMS=60000)
print({expression})''')
        return self.sh('for python in python3 /usr/bin/python3; do $python -c "import pymongo" && exec $python ask.py; done').strip()

    def test_real_mongodb_with_tls_and_a_user_who_can_only_read_and_write(self):
        self.sh('mkdir db; cat server.crt server.key >server.pem; cat client.crt client.key >client.pem')
        self.start(f'mongod --dbpath=db --bind_ip=127.0.0.1 --port={self.port} --nounixsocket --auth --wiredTigerCacheSizeGB=0.25 '
                   '--setParameter=diagnosticDataCollectionEnabled=false --tlsMode=requireTLS --tlsCertificateKeyFile=server.pem '
                   '--tlsCAFile=ca.crt >log')
        self.as_admin('client.admin.command("createUser", "admin", pwd="admin-password", roles=["root"])', login='')
        self.as_admin(f'client.admin.command("createUser", "tester", pwd="{PASSWORD}", roles=[dict(role="readWrite", db="faultline")])')
        more = '--cert client.crt --key client.key --set read-concern=local'

        def collections():
            return self.as_admin('*client.faultline.list_collection_names()')

        self.passes(f'{self.secure} {more} --consistency linearizable')
        self.assertIn('the run creates the collection faultline_', self.announced)
        self.assertEqual(collections(), '')
        self.is_refused(f'{self.secure} {more} --set database=theirs', 'not authorized')
        self.checks_certificate_and_password(lambda: self.read('log').count('"msg":"Failed to authenticate"'), more)
        self.heals_a_killed_run(collections, more)


class RedisCluster(Deployment):
    target = 'redis-cluster'

    def ask(self, words):
        return self.sh(f'$(command -v valkey-cli || echo redis-cli) -p {self.port} --tls --cacert ca.crt --user admin --pass admin {words}', None).strip()

    def test_real_redis_cluster_with_tls_and_a_password(self):
        self.start(f'$(command -v valkey-server || echo redis-server) --bind 127.0.0.1 --port 0 --tls-port {self.port} --tls-cluster yes '
                   '--tls-cert-file server.crt --tls-key-file server.key --tls-ca-cert-file ca.crt --tls-auth-clients no --save "" '
                   f'--cluster-enabled yes --cluster-port {free_port()} --user default off --user admin on ">admin" "~*" +@all '
                   f'--user tester on ">{PASSWORD}" "~faultline-*" +get +set +sadd +smembers +del +wait >log')
        self.eventually(lambda: self.ask('cluster addslotsrange 0 16383') == 'OK', lambda: self.read('log'))
        self.eventually(lambda: self.ask('set theirs stays') == 'OK')

        def failed_logins():
            return sum(entry['count'] for entry in json.loads(self.ask('--json acl log')))

        self.passes(f'{self.secure} --set wait=0')
        self.assertEqual(self.ask('keys "*"'), 'theirs')
        self.checks_certificate_and_password(failed_logins)
        # Without a replica no write is confirmed, and yet all are removed.
        self.heals_a_killed_run(lambda: self.ask('keys "faultline*"'))
        self.assertEqual(self.ask('keys "*"'), 'theirs')


class Consul(AsAUser):
    def test_real_consul_is_found_from_one_server_and_its_last_two_voters_are_spared(self) -> None:
        self.environment.update(PATH=f'{self.environment["PATH"]}:{os.environ["PATH"]}', CHECKPOINT_DISABLE='1')
        if not shutil.which('consul'):
            self.skipTest('consul is not installed')
        net = f'127.{random.randrange(64, 255)}.{random.randrange(256)}'
        self.write('c.hcl', 'disable_update_check = true\nports { dns = -1, serf_wan = -1 }\nperformance { raft_multiplier = 1 }')
        for n in (1, 2, 3):
            self.start(f'consul agent -server -node s{n} -data-dir d{n} -bind {net}.{n} -client {net}.{n} -bootstrap-expect 3 '
                       f'-retry-interval 1s -retry-join {net}.1 -disable-host-node-id -config-file c.hcl', **QUIET)
        self.eventually(lambda: self.sh(f'consul operator raft list-peers -http-addr {net}.1:8500', None).count('true') == 3)
        run = f'faultline run --target consul --endpoints {net}.1:8500 --cluster --quiet-for 2s --recovers-within 15s'
        self.expect(f'{run} --expect-voters 2 -- consul leave -http-addr {net}.3:8500', 0, '3 → 2: s3 was removed')
        self.expect(f'{run} -- touch struck', 2, 'its quorum is 2 of 2')
        self.sh('test ! -e struck')


class Nats(Deployment):
    target = 'nats'

    def serve(self, tls):
        self.monitor = free_port()
        self.write('nats.conf', f'''listen: "127.0.0.1:{self.port}"
            http: "127.0.0.1:{self.monitor}"
            jetstream {{ store_dir: "{self.folder}" }}
            authorization {{ users: [{{ user: tester, password: "{PASSWORD}", permissions: {{
                publish: ["$JS.API.STREAM.>", "*.*"], subscribe: "_INBOX.>" }} }}] }}
            {tls}''')
        self.write('log', '')
        self.start('nats-server --config nats.conf 2>log')
        self.eventually(lambda: 'Server is ready' in self.read('log'), lambda: self.read('log'))

    def streams(self):
        with urllib.request.urlopen(f'http://127.0.0.1:{self.monitor}/jsz') as reply:
            return json.load(reply)['streams']

    def failed_logins(self):
        return self.read('log').count('authentication error')

    def test_real_nats_with_tls_and_a_password(self):
        self.serve('tls { cert_file: server.crt, key_file: server.key, timeout: 20 }')
        self.passes(f'{self.secure} --set replicas=1')
        self.assertEqual(self.streams(), 0)
        self.is_refused(f'{self.plain} --user tester:{PASSWORD}', 'the server requires TLS')
        self.checks_certificate_and_password(self.failed_logins)
        self.heals_a_killed_run(self.streams, '--set replicas=1')

    def test_real_nats_without_tls_gets_no_password_that_asked_for_it(self):
        self.serve('')
        self.is_refused(f'{self.plain.replace("127", "https://127")} --user tester:not-the-password', 'does not offer TLS')
        self.assertEqual(self.failed_logins(), 0)
        self.environment['NATS_PASSWORD'] = PASSWORD
        self.passes(f'{self.plain} --set user=tester --set replicas=1')
