"""What operators do to a described Raft that is already running. Each test has loopback addresses of its own."""
import json
import pathlib
import random
import re
import shutil

from as_a_user import ROOT
from rows_test import Rows
from toolchains import go_caches

# usage: sh node VERB NUMBER [ARGUMENT…]
NODE = '''
ask() { n=$1 path=$2; shift 2; curl -fs --noproxy '*' -m 3 --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null "$@" "$NET.$n:7000$path"; }
start() { n=$1; shift; mkdir -p d$n; ./server --id=$n --name=n$n --data=d$n --client=$NET.$n:7000 --peer=$NET.$n:7001 --slowness=3 "$@" >>n$n.log 2>&1 & echo $! >pid$n; }
stop() { [ -e pid$1 ] || return 0; kill -9 $(cat pid$1); while grep -qs . /proc/$(cat pid$1)/cmdline; do sleep 0.1; done; rm pid$1; }
ready() { ask $1 /kv/ready -X DELETE; }
add() { start $1 --join; ask 1 "/members/$1/add?name=n$1&addr=$NET.$1:7001" -X POST; }
promote() { ask 1 /members/$1/promote -X POST; }
remove() { ask 1 /members/$1/remove -X POST; stop $1; ready 1; }
"$@"
'''
MIGRATE = '''import zlib
body = open('d3/snapshot').read()[9:-1].replace('alice', 'mabel')
open('d3/snapshot', 'w').write(f'{zlib.crc32(body.encode()):08x} {body}\\n')
'''
CLIENT = '''import http.client, json, sys
for line in sys.stdin:
    asked, server = json.loads(line), http.client.HTTPConnection(sys.argv[1], timeout=3)
    path = '/status' if asked['f'] == 'status' else '/kv/' + asked['key']
    try:
        server.request({'write': 'PUT', 'delete': 'DELETE'}.get(asked['f'], 'GET'), path, json.dumps({'value': str(asked['value'])}))
        reply = server.getresponse()
        body = json.load(reply) if reply.status == 200 else {}
        value = body if asked['f'] == 'status' else json.loads(body.get('value', 'null'))
        answer = {'type': {200: 'ok', 404: 'ok', 503: 'fail'}.get(reply.status, 'info'), 'value': value}
    except (OSError, http.client.HTTPException) as error:
        answer = {'type': 'info', 'error': str(error)}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
'''
RUN = 'faultline run --system . --quiet-for 2s --endpoints $NET.3:7000,$NET.1:7000,$NET.2:7000'
ACT = f'{RUN} --actions-file own.toml --yes --time-limit 1s'


def own_network() -> str:
    return f'127.{random.randrange(64, 255)}.{random.randrange(256)}'


class HandRaft(Rows):
    def setUp(self) -> None:
        super().setUp()
        for name in ('server', 'system.toml'):
            shutil.copy(pathlib.Path(self.built('handraft').removeprefix('--system ')) / name, self.folder)
        self.environment['NET'] = own_network()
        self.write('node', NODE)
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed', ignore_errors=True)
        self.addCleanup(self.sh, 'for n in 1 2 3 4; do sh node stop $n; done')
        self.sh('for n in 1 2 3; do sh node start $n --bootstrap=1=n1=$NET.1:7001,2=n2=$NET.2:7001,3=n3=$NET.3:7001; done')
        self.sh('for n in 1 2 3; do sh node ready $n; done')

    def test_a_member_that_comes_back_with_other_data_fails_and_nothing_more_is_started(self) -> None:
        self.write('migrate.py', MIGRATE)
        self.write('change', 'sh node ask 3 /snapshot -X POST; sh node stop 3; python3 migrate.py; sh node start 3')
        self.sh("""sh node ask 1 /kv/owner -X PUT -d '{"value":"alice"}'""")
        self.expect(f'{RUN} -- sh -e change', 1, 'At the end of the run, .* n3 alone differs')
        self.expect(f'{RUN} -- touch struck', 1, 'Before the command, .* n3 alone differs')
        self.sh('test ! -e struck')

    def test_a_replacement_passes_and_a_lost_voter_fails_and_leaves_none_to_spare(self) -> None:
        self.expect(f"{RUN} --cluster -- sh -ec 'sh node add 4; sh node promote 4; sh node remove 3'", 0, '3 of 3 voters.* effect: .*n3 was removed')
        self.expect(f'{RUN} --cluster -- sh node remove 4', 1, '3 → 2: n4 was removed')
        self.write('own.toml', 'actions.a.run = "touch struck"')
        self.expect(ACT, 2, 'no voter to spare')
        self.sh('test ! -e struck')

    def test_an_action_finds_the_leader_and_spares_a_degraded_cluster_until_its_repair(self) -> None:
        self.write('own.toml', '[actions.a]\non = "leader"\nfor = "2s"\nundo = "sh node start ${member#n}"\n'
                               'run = "curl -s $host:$port/status >struck; sh node stop ${member#n}"')
        self.expect(ACT, 0, 'a new term')
        self.assertEqual(json.loads(self.read('struck'))['role'], 'leader')
        self.sh('rm struck; sh node stop 2; sh node ready 1')
        self.expect(ACT, 2, 'Nothing was struck.* member n2')
        self.sh(f'test ! -e struck; {RUN} --repair -- sh node start 2')

    def test_a_restore_has_a_count_of_lost_writes_and_leaves_no_key(self) -> None:
        self.write('restore', '''
            kill -STOP $(cat pid?); mkdir old; cp -r d? old; kill -CONT $(cat pid?)
            newest() { cat "$1"/* | grep -ao 'once-[0-9]*' | sort | tail -n 1 | sed 's/once-0*//'; }
            until [ "$(newest d1)" -gt $(($(newest old/d1) + 20)) ]; do sleep 0.1; done
            for n in 1 2 3; do sh node stop $n; done; rm -r d?; mv old/* .
            for n in 1 2 3; do sh node start $n; done''')
        self.expect(f'{RUN} -- sh -e restore', 1, r'\d+ of \d+ acknowledged keys, each written once, are gone')
        self.assertNotIn('eventually consistent', self.said)
        self.sh('sh node ready 1; sh node ready 1; sh node ask 1 /snapshot -X POST')
        self.assertNotRegex(self.read('d1/snapshot'), 'once-|striking')

    def test_a_client_program_gets_the_same_rows_and_a_dead_follower_fails_where_only_the_leader_serves(self) -> None:
        status = re.findall(r'(?m)^status = .*', self.read('system.toml'))[0].replace('http = "GET /status"', 'client = "status"')
        self.write('client.py', CLIENT)
        self.write('system.toml', f'[node]\n{status}\n[client]\nrun = ["python3", "client.py", "{{client}}"]\nreconnects = true')
        self.sh('for n in 1 2 3; do sh node stop $n; sh node start $n --leader-only=true; done')
        run = f'{RUN} --concurrency 3 --recovers-within 15s'
        self.expect(f'{run} --allow-no-effect -- true', 0, '3 of 3 voters; none of .* was lost; the members agree')
        self.expect(f'{run} -- sh node stop 2', 1, 'Did not recover n2')

    def test_members_that_it_cannot_see_well_are_not_said_to_be_sound(self) -> None:
        self.write('system.toml', re.sub(r', (commit|applied|digest) = "/\w+"', '', self.read('system.toml')))
        self.expect(f'{RUN.removesuffix(",$NET.2:7000")} --allow-no-effect -- true', 0,
                    'a voter was spare .no endpoint leads to n2.* no member is cut off .add `applied`')

    def test_a_description_without_a_status_names_the_keys_to_add_and_spares_a_degraded_cluster(self) -> None:
        self.write('system.toml', re.sub(r'(?m)^(status|transfer) = .*', '', self.read('system.toml')))
        self.expect(f'{RUN} --cluster -- true', 64, 'add `id`, `members` and `voters`')
        self.expect(f'{RUN} --allow-no-effect --verbose -- true', 0, 'voters not tested: the quorum is unknown.*`members`.* each other not tested.*`digest`')
        self.write('own.toml', 'actions.a.run = "true"')
        self.expect(f'{ACT} --allow-no-effect', 0, r'the quorum is unknown.* \$ a on n')
        self.expect(f"{RUN} --max-outage 2s -- sh -c 'kill -STOP $(cat pid?); sleep 4; kill -CONT $(cat pid?)'", 1, 'Outage too long.* quorum: unknown')
        self.sh('sh node stop 2; sh node ready 1')
        self.expect(f'{RUN} -- touch struck', 2, 'not started, because n3 does not serve')
        self.sh('test ! -e struck')


class Manual(Rows):
    def test_the_rolling_upgrade_of_the_manual_prints_its_rows_and_draws_its_page(self) -> None:
        self.built('hashicorp-raft-1.7.3')  # This downloads the modules, or skips the test.
        host = own_network() + '.1'
        self.environment.update(go_caches(), KV_HOST=host, CGO_ENABLED='0', GOFLAGS='-trimpath')
        manual = (ROOT / 'docs/deployments/your-own-raft.md').read_text()
        self.addCleanup(self.sh, 'cd kv; sh cluster stop')
        self.sh(''.join(re.findall(r'(?ms)^```sh\n(.*?)^```', manual)).replace('127.0.0.1', host))
        rows = re.findall(r'(?m)^  ([^\w\s] .+?)  ', manual)
        self.assertGreater(len(rows), 7)
        for row in rows:
            self.assertIn(row, self.said)
        page = self.read('kv/runs/latest/report.html')
        self.assertRegex(page, '(?s)3 of 3 voters.*<svg.*1.0 → 1.1')
        self.assertEqual(re.findall(r'data-lane="([^"]+)"', page)[:4], ['command', 'n1', 'n2', 'n3'])
