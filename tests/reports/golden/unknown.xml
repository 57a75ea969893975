<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="0" errors="0" skipped="1" time="0.210">
  <testsuite name="faultline" tests="1" failures="0" errors="0" skipped="1" time="0.210">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="2131 succeeded, 49 failed, 20 indeterminate"/>
    </properties>
    <testcase classname="register × partition+kill+pause" name="linearizability" time="0.210">
      <skipped message="The search stopped at the time limit (30 s; raise it with --check-time-limit): 37 of 40 keys are valid, 3 are undecided. Nothing is proved about those."/>
    </testcase>
  </testsuite>
</testsuites>
