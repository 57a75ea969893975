"""After a renewal of certificates or a password, an etcd is judged as its peers and its own clients see it."""
from as_a_user import needs_root
from running_etcd import RunningEtcd

RUN = 'faultline run --endpoints https://m1:2379 --cluster --quiet-for 2s'
NEW_KEY = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
# issue USAGES NAME…
ISSUE = f"""usages=$1; shift
    for name; do
      {NEW_KEY} -subj /O=$name -keyout $name.key -out $name.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \\
        -addext extendedKeyUsage=$usages -addext subjectAltName=DNS:m1,DNS:m2,DNS:m3$(printf ,IP:127.0.0.%s 1 11 12 13)
    done"""
# up NUMBER…, with further flags of etcd in FLAGS
UP = """for n; do
      members start $n --cert-file server$n.crt --key-file server$n.key --peer-cert-file peer$n.crt --peer-key-file peer$n.key \\
        --{,peer-}trusted-ca-file=ca.crt --{,peer-}client-cert-auth --bcrypt-cost 4 $FLAGS
    done"""
ROLL = 'for n; do members stop $n; up $n; members ready $n; done'
BREAK_GATEWAYS = 'issue serverAuth server1 server2 server3; roll 1 2 3'


class SecuredEtcd(RunningEtcd):
    """Both ports of each member require a client certificate."""

    def start_members(self) -> None:
        for name, text in (('issue', ISSUE), ('up', UP), ('roll', ROLL)):
            self.write(name, f'#!/bin/bash -e\n{text}\n')
            (self.folder / name).chmod(0o755)
        self.environment.update(SCHEME='https', PEER_SCHEME='https', ETCDCTL_CACERT='ca.crt', ETCDCTL_CERT='client.crt', ETCDCTL_KEY='client.key')
        self.sh(f'{NEW_KEY} -subj /O=authority -keyout ca.key -out ca.crt')
        self.sh('issue serverAuth,clientAuth client {server,peer}{1,2,3}; up 1 2 3; for n in 1 2 3; do members ready $n; done')

    def expect_no_keys(self, options: str = '') -> None:
        self.assertNotRegex(self.sh(f'members ctl 1 get --prefix --keys-only faultline/ {options}'), 'faultline/(?!striking/)')


@needs_root
class Peers(SecuredEtcd):
    def test_real_members_without_an_active_peer_are_named_and_nothing_strikes_until_their_repair(self) -> None:
        # Only m1 can reach both others afterwards, so it has to lead, and they must be slow to campaign.
        self.environment['FLAGS'] = '--election-timeout 4000 --initial-election-tick-advance=false'
        m1 = self.sh("members ctl 1 member list | awk -F, '/ m1,/ {print $1}'").strip()
        self.sh('members insist env -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY etcdctl --cacert ca.crt --cert client.crt --key client.key '
                f'--endpoints https://m1:2379,https://m2:2379,https://m3:2379 move-leader {m1}')
        named = 'the metrics of m2 and m3 show no active peer'
        self.expect(f'{RUN} -- sh -ec "issue serverAuth peer2 peer3; roll 2 3"', 2, f'may not survive the loss of a member: {named}')
        self.assertNotIn('3 of 3 voters', self.said)
        self.expect(f'{RUN} -- touch struck', 2, f'not started, because .*{named}.*add --repair')
        self.sh('test ! -e struck')
        self.expect(f'{RUN} --repair -- sh -ec "issue serverAuth,clientAuth peer2 peer3; roll 2 3"', 0, '3 of 3 voters')

    def test_real_a_member_that_its_peers_have_just_given_up_raises_no_alarm(self) -> None:
        self.write('freeze', """losses() { grep -c 'lost .*TCP streaming connection' m1.log; }
            before=$(losses); members signal 3 STOP
            until [ "$(losses)" -gt "$before" ]; do sleep 0.2; done
            members signal 3 CONT""")
        self.expect(f'{RUN} -- sh freeze', 0, '3 of 3 voters')


@needs_root
class Gateway(SecuredEtcd):
    def test_real_a_broken_json_gateway_is_named_and_is_no_outage(self) -> None:
        for options in (f'-- sh -ec "{BREAK_GATEWAYS}"', '-- roll 2'):
            self.expect(f'{RUN} {options}', 0, 'only the JSON gateway fails on m1, m2, m3')
        self.expect(f'{RUN} --protocol json -- true', 3, 'only the JSON gateway fails.*remove --protocol json')
        self.sh(f'{RUN} -- sh -ec "issue serverAuth,clientAuth server1 server2 server3; roll 1 2 3"')
        self.assertNotIn('gateway fails', self.said)
        self.expect_no_keys()

    def test_real_a_json_gateway_that_is_switched_off_on_one_member_is_named(self) -> None:
        self.expect(f'FLAGS=--enable-grpc-gateway=false {RUN} -- roll 2', 0, 'only the JSON gateway fails on m2, so')

    def test_real_a_run_that_insists_on_a_broken_gateway_is_undecided_and_removes_its_keys(self) -> None:
        self.expect(f'{RUN} --protocol json --recovers-within 15s -- sh -ec "{BREAK_GATEWAYS}"', 2, 'only the JSON gateway fails')
        self.expect_no_keys()

    def test_real_an_outage_behind_a_broken_gateway_is_a_finding(self) -> None:
        self.sh(f'{RUN} --max-outage 10s --recovers-within 15s -- sh -ec "{BREAK_GATEWAYS}; members stop 2; members stop 3"', 1)
        self.assertNotIn('only the JSON gateway', self.said)


@needs_root
class Password(SecuredEtcd):
    AS_USER = f'{RUN} --user ci --password-file password --allow-no-effect'
    CHANGE = 'members ctl 1 --user root:root-word user passwd ci --interactive=false <next'

    def setUp(self) -> None:
        super().setUp()
        for words in ('user add root:root-word', 'user add ci:first-word', 'user grant-role root root', 'user grant-role ci root', 'auth enable'):
            self.sh(f'members ctl 1 {words}')
        self.write('password', 'first-word\n')
        self.write('next', 'second-word\n')

    def expect_rotation(self, script: str) -> None:
        self.write('rotate', script)
        self.sh(f'{self.AS_USER} -- sh -e rotate')
        self.assertNotRegex(self.said, 'first-word|second-word')
        self.sh('grep -r -e first-word -e second-word runs', 1)
        self.expect_no_keys('--user root:root-word')

    def test_real_a_changed_password_file_is_read_again_and_both_passwords_are_masked(self) -> None:
        self.expect_rotation(f'cp password old; cp next password; cat old next; ETCDCTL_USER=root:root-word roll 2; {self.CHANGE}')

    def test_real_a_token_from_after_the_backup_is_renewed_and_the_lost_writes_are_the_finding(self) -> None:
        self.write('restore', '''all() { for n in 1 2 3; do members $1 $n; done; }
            export ETCDCTL_USER=root:root-word
            all stop; mkdir backup; cp -a m?.etcd backup; up 1 2 3; all ready
            for n in $(seq 30); do members ctl 1 put other $n; done
            members ctl 1 user passwd ci --interactive=false <password
            before=$(members ctl 1 get --prefix faultline/ | cksum)
            while [ "$(members ctl 1 get --prefix faultline/ | cksum)" = "$before" ]; do sleep 0.1; done
            all stop; rm -r m?.etcd; mv backup/* .; up 1 2 3''')
        self.expect(f'{self.AS_USER} --allow-quorum-loss --operation-timeout 1s --yes -- sh -e restore',
                    1, 'Writes were lost')

    def test_real_a_prefix_puts_the_keys_and_the_lock_where_the_user_has_rights(self) -> None:
        for words in ('role add team', 'role grant-permission team --prefix=true readwrite /team/', 'user add app:word', 'user grant-role app team'):
            self.sh(f'members ctl 1 --user root:root-word {words}')
        run = f'{RUN} --user app:word --allow-no-effect --yes'
        self.expect(f'{run} -- true', 3, 'may not read and write keys under faultline/.*--prefix')
        self.sh(f'{run} --prefix /team/ -- sh -c "members ctl 1 --user root:root-word get --prefix / --keys-only > keys"')
        self.assertIn('/team/faultline/striking/lock', self.read('keys').split())
        self.assertEqual(self.sh('members ctl 1 --user root:root-word get --from-key "" --keys-only'), '')
        self.sh('faultline doctor --heal --endpoints https://m1:2379 --user app:word --prefix /team/')

    def test_real_the_password_file_may_change_after_the_cluster(self) -> None:
        self.expect_rotation(f'{self.CHANGE}; until grep -rq --include history.jsonl "password is wrong" runs; do sleep 0.1; done; mv next password')

    def test_real_a_password_file_that_stays_wrong_stops_the_run_after_one_failed_login(self) -> None:
        self.write('rotate', self.CHANGE)
        self.expect(f'{self.AS_USER} -- sh -e rotate', 3, 'the user name or password is wrong')
        self.assertEqual(self.sh('cat m?.log | grep -c "invalid password"'), '1\n')
