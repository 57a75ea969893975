<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/lock-pause/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="4 succeeded, 0 failed, 1 indeterminate"/>
    </properties>
    <testcase classname="lock × partition+pause" name="linearizability" time="0.210">
      <failure type="two-holders" message="Processes 0 and 1 both held lock mylock for 1.43 s.">1 client 0 acquire : held by process 0
✗ client 1 acquire : acquire by process 1 (line 8) succeeded, but process 0 holds the lock (line 2)
? client 3 release : may have happened, but process 3 holds nothing to release
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline run runs/lock-pause/20261120T021406Z/run.toml
faultline check runs/lock-pause/20261120T021406Z/minimal.jsonl --model mutex
faultline verify runs/lock-pause/20261120T021406Z/history.jsonl runs/lock-pause/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
