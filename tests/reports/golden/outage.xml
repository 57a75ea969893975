<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="0" errors="0" skipped="0" time="0.000">
  <testsuite name="faultline" tests="1" failures="0" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="590 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register × partition" name="linearizability" time="0.000">
    </testcase>
  </testsuite>
</testsuites>
