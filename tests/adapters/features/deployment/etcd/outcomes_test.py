"""The verdict on a deployment says what became of the cluster, and does not blame it for Faultline's own view."""
import re

from as_a_user import needs_root
from running_etcd import ALL, ONE, RunningEtcd

CLUSTER = f'{ONE} --cluster --quiet-for 2s'
# Debian's etcd has these bugs.
MVCC = ('mvcc --avoid refused-write-applied,revision-went-back,watch-missed-event,watch-missed-compacted-delete,watch-out-of-order,'
        'watch-event-before-start,progress-before-events,progress-went-back,progress-before-start,progress-overtaken')


@needs_root
class Outcomes(RunningEtcd):
    def test_real_fewer_voters_fail_unless_they_are_expected(self) -> None:
        self.expect(f'{CLUSTER} --recovers-within 8s --verbose -- members replace 3 1', 1, '✗ The cluster has all its voters .*3 → 2: m3 was removed')
        self.assertEqual(self.causes(), ['voters'])
        self.expect(f'{CLUSTER} --expect-voters 1 --workload {MVCC} -- members replace 2 1', 0, '✓ The cluster survived the command .* Voters 2 → 1')
        self.assertNotIn('No read succeeded', self.said)

    def test_real_a_restore_is_one_finding_with_the_number_of_lost_writes(self) -> None:
        self.write('restore', """
            count() { members ctl 1 get --prefix --keys-only faultline/ | grep -c /once/; }
            members ctl 1 snapshot save old.db; kept=$(count)
            until [ "$(count)" -gt $((kept + 30)) ]; do sleep 0.1; done
            for n in 1 2 3; do members stop $n; done; rm -r m?.etcd
            for n in 1 2 3; do
              etcdctl snapshot restore old.db --name m$n --initial-advertise-peer-urls http://127.0.0.1$n:2380 \\
                --initial-cluster m1=http://127.0.0.11:2380,m2=http://127.0.0.12:2380,m3=http://127.0.0.13:2380
              members start $n
            done""")
        for workload in ('register', MVCC):
            self.sh(f'{CLUSTER} --workload {workload} -- sh -e restore', 1)
            self.assertEqual(self.causes(), ['lost: the cluster went back to older data'])
            lost, written = map(int, re.findall(r'(\d+) of (\d+) acknowledged keys', self.said)[0])
            self.assertTrue(27 < lost < written, self.said)
            self.assertNotRegex(self.said, 'stale-read|eventually consistent|description')
        self.assertEqual(self.sh('members ctl 1 get --prefix faultline/'), '')

    def test_real_the_keys_that_are_written_once_stay_bounded(self) -> None:
        self.write('await-removal', """
            count() { members ctl 1 get --prefix --keys-only faultline/ | grep -c /once/; }
            most=0; while now=$(count); [ "$now" -ge $most ]; do most=$now; test $most -le 6010; sleep 2; done""")
        self.expect(f'{CLUSTER} --allow-no-effect -- sh -e await-removal', 0, r"none of the run's [56],\d{3} keys was lost")

    def test_real_a_rollout_that_continues_after_its_command_is_watched(self) -> None:
        self.write('roll', 'setsid sh -c "members stop 3; sleep 1; members start 3; members ready 3; sleep 22; members stop 2" >/dev/null 2>&1 &')
        self.expect(f'{ONE} --cluster --max-outage 7s --verbose -- sh roll', 1, 'Did not recover m2')
        self.assertIn('✓ No outage is longer than 7 s', self.said)
        page = self.read('runs/latest/report.html')
        self.assertLess(page.index('<svg'), page.index('class="checks"'))
        lanes = dict(re.findall(r'data-lane="([^"]+)"(.*)', page))
        self.assertEqual([name for name, spans in lanes.items() if re.search('<title>not serving[^<]*onnect', spans)], ['m2', 'm3'])
        self.assertEqual(list(lanes)[:2], ['command', 'm1'])

    def test_real_what_cannot_pass_is_refused_before_the_command(self) -> None:
        self.expect('faultline run --endpoints m1:2380 --protocol json', 3, 'peer port')
        self.sh('members ctl 1 put /owner alice-alice; members ctl 1 defrag; members stop 1; members ready 2')
        self.expect(f'{ALL} --cluster -- touch touched', 2, 'not started, because member m1')
        self.sh('LC_ALL=C sed -i s/alice-alice/mabel-mabel/g m1.etcd/member/snap/db; members start 1; members ready 1')
        self.expect(f'{CLUSTER} -- touch touched', 1, 'Before the command, .* m1 alone differs')
        self.sh('test ! -e touched')

    def test_real_a_run_that_may_not_compare_the_stores_does_not_pass_members_that_are_known_to_differ(self) -> None:
        def replace_in_store(old: str, new: str) -> None:
            self.sh(f'members stop 3; LC_ALL=C sed -i s/{old}/{new}/g m3.etcd/member/snap/db; members start 3; ETCDCTL_USER=root:rootword members ready 3')

        self.sh('members ctl 3 put /owner alice-alice; members ctl 3 defrag')
        for words in ('user add root:rootword', 'user grant-role root root', 'user add ci:ciword', 'role add ci',
                      'role grant-permission ci --prefix=true readwrite faultline/', 'user grant-role ci ci', 'auth enable'):
            self.sh(f'members ctl 1 {words}')
        as_root, as_ci = (f'{ONE} --cluster --time-limit 2s --user {user}:{user}word' for user in ('root', 'ci'))
        self.expect(f'{as_ci} --verbose', 0, 'not tested: the comparison of HashKV')
        replace_in_store('alice-alice', 'mabel-mabel')
        self.expect(as_root, 1, 'm3 alone differs')
        for _ in range(2):
            self.expect(as_ci, 2, 'differed when they were last compared, in runs/')
        replace_in_store('mabel-mabel', 'alice-alice')
        self.sh(as_root)
        self.sh(as_ci)

    def test_real_a_dead_member_is_replaced_with_repair_and_must_be_sound_afterwards(self) -> None:
        self.sh('members stop 3; members ready 1')
        self.expect(f'{CLUSTER} -- members replace 3 1 3', 2, 'not started, because member m3.*add --repair')
        self.expect(f'{CLUSTER} --repair --recovers-within 5s -- true', 2, 'member m3')
        self.expect(f'{CLUSTER} --repair --verbose -- members replace 3 1 3', 0, "3 of 3 voters.* Your application's data is kept not tested")

    def test_real_a_peer_url_on_which_its_member_does_not_listen_does_not_pass(self) -> None:
        self.write('update', """members ctl 1 member update "$(members ctl 1 member list | awk -F, '/ m3,/ {print $1}')" --peer-urls "$1" """)
        self.expect(f'{CLUSTER} -- sh update http://127.0.0.13:2381', 2, 'unable to connect to m3: it does not listen at')
        self.assertNotIn('3 of 3 voters', self.said)
        self.expect(f'{CLUSTER} -- touch struck', 2, 'not started, because the peer address of m3.*add --repair')
        self.expect(f'{CLUSTER} --repair -- sh update http://127.0.0.13:2379', 2, 'no peer port of etcd')
        self.expect(f'{CLUSTER} --repair -- sh update https://127.0.0.13:2380', 2, 'does not use TLS')
        self.expect(f'test ! -e struck; {CLUSTER} --repair -- sh update http://127.0.0.13:2380', 0, '3 of 3 voters')
        self.expect(f'{CLUSTER} -- sh update http://192.0.2.1:2380', 2, 'unable to connect to m3: it does not answer')
        self.expect(f'{CLUSTER} -- touch struck', 2, r'no voter to spare.*the peer address of m3 is in doubt')

    def test_real_the_result_names_keys_of_other_runs_and_says_that_roles_are_not_compared(self) -> None:
        for words in ('put faultline/abcd2345/.mark "a run of faultline owns faultline/abcd2345/"', 'put faultline/settings/k 1',
                      'user add root:rootword', 'user grant-role root root', 'auth enable'):
            self.sh(f'members ctl 1 {words}')
        result = self.sh(f'{ONE} --cluster --user root:rootword --time-limit 2s')
        self.assertRegex(result, '(?s)under faultline/abcd2345/.*doctor --heal.*users and roles')
        self.assertNotIn('settings', result)

    def test_real_a_member_in_a_crash_loop_is_named(self) -> None:
        self.start("sh -c 'until [ -e changed ]; do sleep 0.1; done; while sleep 2; do members stop 3; sleep 2; members start 3; members ready 3; done' >loop 2>&1")
        self.expect(f'{ONE} --cluster -- touch changed', 1, r'crash loop.* m3 stopped \d times')
        self.assertIn('crash-loop', self.causes())

    def test_real_a_defragmentation_is_an_effect(self) -> None:
        self.sh('for n in 1 2 3 4; do head -c 900000 /dev/zero | tr "\\0" x | members ctl 1 put big; done; members ctl 1 compact 5 --physical')
        self.expect(f'{CLUSTER} -- members ctl 2 defrag', 0, 'the database of m2 shrank')

    def test_real_all_clients_follow_a_new_url_and_without_cluster_it_is_no_finding(self) -> None:
        self.write('move', 'members stop 3; ADVERTISE=$1 members start 3')
        for workload, host in (('register', 'm4'), (MVCC, 'm5'), ('lease', 'm3')):
            self.expect(f'{CLUSTER} --workload {workload} -- sh move {host}', 0, 'm3 changed its URL')
        self.expect(f'{ALL} --recovers-within 15s -- sh move m6', 2, 'add --cluster to follow it')


@needs_root
class Certificates(RunningEtcd):
    def start_members(self) -> None:
        for name in ('old', 'new'):
            self.sh(f'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O={name} -keyout {name}.key -out {name}.crt '
                    '-addext subjectAltName=DNS:m1,DNS:m2,DNS:m3,IP:127.0.0.11,IP:127.0.0.12,IP:127.0.0.13')
        self.sh('cp old.crt own.crt; cp old.key own.key')
        self.environment.update(SCHEME='https', ETCD_CERT_FILE='own.crt', ETCD_KEY_FILE='own.key', ETCD_TRUSTED_CA_FILE='own.crt',
                                ETCDCTL_CERT='own.crt', ETCDCTL_KEY='own.key', ETCDCTL_CACERT='own.crt')
        super().start_members()

    def test_real_the_clients_follow_members_that_change_to_tls(self) -> None:
        self.write('roll', 'for n in 1 2 3; do members stop $n; members start $n; members ready $n; sleep 3; done')
        self.sh('env -u ETCDCTL_CERT -u ETCDCTL_KEY -u ETCDCTL_CACERT -u ETCD_CERT_FILE -u ETCD_KEY_FILE -u ETCD_TRUSTED_CA_FILE SCHEME=http sh -e roll')
        run = 'faultline run --endpoints http://m1:2379 --cacert own.crt --cert own.crt --key own.key --quiet-for 2s'
        self.expect(f'{run} -- sh -e roll', 64, 'requires TLS')
        self.expect(f'{run} --cluster -- sh -e roll', 0, 'm3 changed its URL')

    def test_real_certificates_are_read_again_and_stale_ones_are_no_finding(self) -> None:
        self.write('rotate', 'cp $1.crt own.crt; cp $1.key own.key; for n in 1 2 3; do members stop $n; members start $n; members ready $n; done')
        self.sh(f'{CLUSTER} -- sh -e rotate new')
        self.expect(f'{CLUSTER} --cacert new.crt --max-outage 8s --recovers-within 15s -- sh -e rotate old', 2, 'faultline cannot reach .*certificate')
