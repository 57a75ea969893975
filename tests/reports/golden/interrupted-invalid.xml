<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="2135 succeeded, 49 failed, 20 indeterminate"/>
    </properties>
    <testcase classname="register × partition+pause" name="linearizability" time="0.210">
      <failure type="stale-read" message="Interrupted after 27 s; over the 2,204 recorded operations: not linearizable. Process 4 read r7 = 3 from n1, although write 5 by process 2 had completed 412 ms before the read began.">1 client 1 write 3 : 3
2 client 2 write 5 : 5
✗ client 4 read → 3 : read by process 4 (line 1898) returned 3, but the register holds 5 (line 1820)
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline replay runs/register-partition/20261120T021406Z
faultline check runs/register-partition/20261120T021406Z/minimal.jsonl --model register
faultline verify runs/register-partition/20261120T021406Z/history.jsonl runs/register-partition/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
