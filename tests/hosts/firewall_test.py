"""Partitions beside a firewall that has rules of its own, on nodes that Faultline starts."""
from as_a_user import needs_root
from systemd_hosts import HOSTS, OnSystemdHosts, isolation_of

THERE = '--target etcd --inventory nodes.toml --yes'
CUT = isolation_of('n1', ['n1', 'n2', 'n3'])


@needs_root
class Firewall(OnSystemdHosts):
    def setUp(self):
        super().setUp()
        self.start_store()
        self.inventory()

    def remove_nft(self):
        for n in HOSTS:
            self.on(n, 'systemctl stop nftables; rm /usr/sbin/nft; iptables -A INPUT -p tcp --dport 9 -j DROP')

    def expect_removal_is_named(self, command):
        run = self.run_until(f'faultline run {THERE} --rate 50/s --time-limit 11s {self.schedule((1, 8, CUT))}', '"probed_pairs"')
        self.on(1, command)
        self.expect_end(run, 2, 'something else removed its rules on n1')

    def test_a_rule_of_the_host_that_drops_packets_is_not_taken_for_a_fault(self):
        self.remove_nft()
        rules = self.on(1, 'iptables -S')
        self.valid(f'{THERE} {self.schedule((1, 2, CUT))}', 5)
        self.assertEqual(self.on(1, 'iptables -S'), rules)

    def test_a_partition_that_the_open_connections_do_not_feel_is_no_pass(self):
        """A network plugin keeps its own rules at the top of INPUT, and accepts established connections there."""
        self.remove_nft()
        accept = 'INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT'
        for n in HOSTS:
            self.on(n, f"systemd-run -q sh -c 'while sleep 0.2; do iptables -S INPUT 1 | grep -q conntrack || iptables -I {accept}; done'")
        self.expect(f'faultline run {THERE} --rate 50/s --time-limit 6s {self.schedule((1, 3, CUT))}', 2, 'data still arrived on open connections')

    def test_a_reload_of_nftables_during_a_partition_is_named(self):
        self.expect_removal_is_named('systemctl reload nftables')
        self.assertEqual(self.on(1, 'nft list tables'), 'table inet firewall')

    def test_a_flush_of_iptables_during_a_partition_is_named(self):
        self.remove_nft()
        self.expect_removal_is_named('iptables -F')
        self.assertNotIn('fl_', self.on(1, 'iptables -S'))
