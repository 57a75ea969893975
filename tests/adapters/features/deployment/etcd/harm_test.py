"""Faultline does no more to a running cluster than it was asked to, and undoes that however it ends."""
import random

from as_a_user import needs_root
from running_etcd import ALL, ONE, RunningEtcd

ACT = f'{ALL} --actions-file own.toml --yes'
COMMAND = f'{ALL} --quiet-for 2s'


@needs_root
class Harm(RunningEtcd):
    def test_real_after_any_signal_at_any_moment_no_process_is_left_and_the_undo_came_last(self) -> None:
        self.write('strike', 'trap "sleep 0.2; echo struck >>order; exit" TERM; while :; do echo struck >>order; sleep 0.05; done')
        self.write('own.toml', '[actions.a]\nrun = "sh strike & setsid sh strike & sleep 1"\nfor = "2s"\n'
                               'undo = "echo undoing >>order; sleep 1; echo undone >>order"')
        for signal in ('HUP', 'INT', 'QUIT', 'TERM', 'KILL'):
            for earliest, latest in ((0, 1), (1, 3), (3, 4.2)):
                moment = random.uniform(earliest, latest)
                with self.subTest(signal=signal, moment=moment):
                    self.sh(f'rm -f order; ulimit -c 0; set -m; {ACT} --time-limit 1s >said 2>&1 & until [ -e order ]; do sleep 0.02; kill -0 $!; done; '
                            f'sleep {moment:.2f}; kill -{signal} -- -$!; wait')
                    self.eventually(lambda: not any('action-guard' in words for words in self.processes()))
                    self.assertEqual([words for words in self.processes() if 'strike' in words], [])
                    self.assertRegex(self.read('order'), r'\A(struck\n)+undoing\nundone\n\Z')

    def test_real_an_action_that_ignores_its_timeout_is_killed_before_the_undo(self) -> None:
        self.write('deaf', 'trap "" TERM; while :; do echo struck >>order; sleep 0.1; done')
        self.write('own.toml', '[actions.a]\ntimeout = "2s"\nrun = "sh deaf; true"\nundo = "echo undone >>order"')
        self.expect(ACT, 2, 'ended at its limit of 2 s')
        self.assertRegex(self.read('order'), r'\A(struck\n)+undone\n\Z')

    def test_real_a_member_that_an_action_has_started_stays(self) -> None:
        self.write('own.toml', '[actions.a]\nrun = "members stop 3; ln -sf /dev/stdout m3.log; members start 3 | cat >piped & members ready 3"\nundo = "true"')
        self.sh(f'{ACT} --time-limit 1s; members ctl 3 defrag; pgrep -x cat')

    def test_real_a_failed_undo_is_not_blamed_on_the_cluster(self) -> None:
        self.write('own.toml', '[actions.a]\nrun = "members stop 3"\nundo = "test -e repaired"')
        self.expect(f'{ACT} --recovers-within 5s', 2, 'may still be in force.*its undo failed')
        self.expect('touch repaired; faultline doctor --heal', None, 'reverted a')

    def test_real_an_action_without_undo_may_bring_its_member_back(self) -> None:
        self.write('own.toml', 'actions.a.run = "members stop 3; touch away; sleep 3; members start 3"')
        for signal in ('TERM', 'KILL'):
            self.sh(f'{ACT} >said 2>&1 & until rm away; do sleep 0.1; kill -0 $!; done; kill -{signal} $!; wait; members ready 3')

    def test_real_nothing_more_is_struck_after_no_effect_or_a_broken_property(self) -> None:
        pause = 'run = "echo >>strikes; members signal 1 STOP; members signal 2 STOP"\nfor = "6s"\nundo = "members signal 1 CONT; members signal 2 CONT"'
        for action, options, code, message in (
                ('run = "echo >>strikes"', '', 2, 'check that it strikes the cluster'),
                (pause, '--max-outage 4s', 1, 'Outage too long'),
                ('run = "echo >>strikes; members ctl 1 del --prefix faultline/"', '--allow-no-effect', 1, 'are gone')):
            self.write('own.toml', f'[actions.a]\n{action}')
            self.expect(f'rm -f strikes; {ACT} --time-limit 1m {options}', code, message)
            self.assertEqual(self.read('strikes'), '\n')

    def test_real_nothing_is_struck_without_a_voter_to_spare_unless_that_is_asked_for(self) -> None:
        self.write('own.toml', 'actions.a.run = "touch struck"')
        self.sh('members replace 3 1; members ready 1')
        run = f'{ONE} --cluster --allow-no-effect --time-limit 1s'
        for strike in ('--actions-file own.toml --yes', '-- touch struck'):
            self.expect(f'{run} {strike}', 2, 'no voter to spare: its quorum is 2 of 2.*--allow-quorum-loss')
        self.sh(f'test ! -e struck; {run} --allow-quorum-loss --actions-file own.toml --yes; test -e struck')

    def test_real_adding_a_learner_that_never_starts_has_an_effect_and_does_not_pass(self) -> None:
        add = 'members insist ctl 1 member add m4 --learner --peer-urls http://127.0.0.14:2380'
        self.expect(f'{COMMAND} --cluster --recovers-within 5s -- {add}', 2, 'start it or remove it')
        self.assertNotIn('no effect was seen', self.said)

    def test_real_a_member_that_never_started_counts_for_the_quorum(self) -> None:
        self.expect(f'{COMMAND} --recovers-within 5s -- members insist ctl 1 member add m4 --peer-urls http://127.0.0.14:2380', 1,
                    'Only 3 of 4 voters have started')
        self.expect(f'{COMMAND} -- touch struck', 2, 'its quorum is 3 of 4, with 3 serving')
        self.sh('test ! -e struck')

    def test_real_a_second_run_is_refused_until_the_first_has_died(self) -> None:
        self.write('own.toml', '[actions.a]\nrun = "touch held"\nfor = "1h"\nundo = "rm held"')
        self.sh(f'{ACT} --out first >said 2>&1 & echo $! >pid; until [ -e held ]; do sleep 0.1; kill -0 $!; done')
        second = 'FAULTLINE_STATE=$PWD/elsewhere faultline run --endpoints m2:2379 --quiet-for 2s --allow-no-effect -- touch struck'
        self.expect(second, 3, 'another run of faultline is striking')
        self.sh(f'test ! -e struck; kill -9 $(cat pid); {second}; test -e struck')
        self.assertEqual(self.sh('members ctl 1 get --prefix faultline/striking'), '')

    def test_real_a_run_that_finds_anothers_value_in_its_lock_strikes_no_more(self) -> None:
        self.write('strike', 'echo struck >>order; key=faultline/striking/lock; members ctl 1 get -w fields $key >lock; members ctl 1 put $key 7; sleep 3')
        self.write('own.toml', 'actions.a.run = "sh strike"\nactions.b.run = "sh strike"')
        self.expect(f'{ACT} --allow-no-effect --time-limit 1m', 2, "another run of faultline has written this run's lock")
        self.assertEqual(self.read('order'), 'struck\n')
        self.assertRegex(self.read('lock'), r'"Lease" : [1-9]')
        self.assertIn('found 0 leases', self.sh('members ctl 1 lease list'))

    def test_real_a_user_who_may_not_write_the_lock_is_told_the_missing_permission(self) -> None:
        for words in ('user add root:rootword', 'user grant-role root root', 'user add ci:ciword', 'role add ci',
                      'role grant-permission ci --prefix=true read faultline/', 'user grant-role ci ci', 'auth enable'):
            self.sh(f'members ctl 1 {words}')
        self.expect(f'{COMMAND} --user ci:ciword -- touch struck', 3, 'grant-permission ROLE --prefix=true readwrite faultline/')
        self.assertNotIn('waiting for the key', self.said)
        self.sh('test ! -e struck')

    def test_real_a_twin_with_the_same_ids_or_another_member_is_not_struck(self) -> None:
        peer = 'http://127.0.0.14:2380'
        for number in (4, 5):
            self.sh(f'members start {number} --name twin --data-dir d{number} --initial-advertise-peer-urls {peer} --initial-cluster twin={peer}')
            self.sh(f'members ready {number}')
        self.assertEqual(self.sh('members ctl 4 member list').split()[0], self.sh('members ctl 5 member list').split()[0])
        self.write('own.toml', 'identify = "echo $at:$port; sleep 1000"\nparameters.at = ""\nactions.a.run = "touch struck"')
        act = '--cluster --actions-file own.toml --yes --allow-no-effect --allow-quorum-loss --time-limit 1s'
        self.expect(f'faultline run --endpoints m4:2379 {act} --with at=m5', 2, 'Nothing was struck.*another cluster')
        self.expect(f'{ONE} {act} --with at=m1', 2, 'did not confirm m2')
        self.sh(f'test ! -e struck; faultline run --endpoints m4:2379 {act} --with at=m4; test -e struck')
        self.assertEqual([words for words in self.processes() if '1000' in words.split('\0')], [])

    def test_real_the_time_limit_lets_a_member_come_back_and_never_blames_the_cluster(self) -> None:
        self.expect(f"{COMMAND} --time-limit 3s -- sh -c 'members stop 2; sleep 5; members start 2'", 0, 'a member is away')
        self.expect(f"{COMMAND} --time-limit 3s --recovers-within 5s -- sh -c 'members stop 2; sleep 1000'", 2, 'half done')

    def test_real_a_command_may_prompt_and_an_action_that_does_fails_at_once(self) -> None:
        self.write('ask', 'read -r word </dev/tty; echo "$word" >answer')
        self.write('own.toml', 'actions.a.run = "sh ask"')
        self.expect(f"echo yes | script -qec '{ACT}' /dev/null", 2, 'it prompted for input')
        self.sh(f"test ! -e answer; echo yes | script -qec '{COMMAND} --allow-no-effect -- sh ask' /dev/null")
        self.assertEqual(self.read('answer'), 'yes\n')
