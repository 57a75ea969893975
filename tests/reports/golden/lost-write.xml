<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="4 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register × power" name="linearizability" time="0.000">
      <failure type="lost-write" message="Acknowledged write 16 is gone after n1 lost power. Write 16 by client 1 (line 4) completed, yet no operation ever saw it: 1.1 s afterwards client 2 read x = 15 from n1 (line 10).">1 client 0 write 15 : 15
2 client 1 write 16 : 16
✗ client 2 read → 15 : read by client 2 (line 10) returned 15, but the register holds 16 (line 4)
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline replay runs/register-partition/20261120T021406Z
faultline check runs/register-partition/20261120T021406Z/minimal.jsonl --model register
faultline verify runs/register-partition/20261120T021406Z/history.jsonl runs/register-partition/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
