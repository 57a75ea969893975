<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="4 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="mutex × clock" name="linearizability" time="0.000">
      <failure type="two-holders" message="Two clients held lock1 for 1.53 s: client 1 acquired it (line 6) while client 0 held it (line 2).">1 client 0 acquire : held
✗ client 1 acquire : acquire by client 1 (line 6) succeeded, but the lock is held (line 2)
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline replay runs/register-partition/20261120T021406Z
faultline check runs/register-partition/20261120T021406Z/minimal.jsonl --model mutex
faultline verify runs/register-partition/20261120T021406Z/history.jsonl runs/register-partition/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
