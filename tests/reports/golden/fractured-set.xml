<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="4 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="set × partition" name="linearizability" time="0.000">
      <failure type="fractured-read" message="Read by client 3 (line 7) has 1 without 2, and read by client 4 (line 8) has 2 without 1, although neither was removed.">1 client 1 add 1 (as if it had timed out) : {1}
2 client 3 read → [1] : {1}
? client 2 add 2 (as if it had timed out) : add 2 by client 2 (line 4) may have happened and leads to {1 2}, but read by client 4 (line 8) stays impossible
✗ client 4 read → [2] : read by client 4 (line 8) returned 2, which is not in the set {1} (line 3)
These states follow from the operations of the counterexample alone, with 2 acknowledged operations taken as optional. The system may never have been in them.
faultline replay runs/register-partition/20261120T021406Z
faultline check runs/register-partition/20261120T021406Z/minimal.jsonl --model set
faultline verify runs/register-partition/20261120T021406Z/history.jsonl runs/register-partition/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
