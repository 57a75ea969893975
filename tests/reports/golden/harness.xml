<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="0" errors="1" skipped="0" time="0.000">
  <testsuite name="faultline" tests="1" failures="0" errors="1" skipped="0" time="0.000">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="1 succeeded, 0 failed, 1 indeterminate"/>
    </properties>
    <testcase classname="register × partition+pause" name="linearizability" time="0.000">
      <error type="harness" message="The run broke before it could be checked: n2 did not become ready within 30 s (last error: &quot;bind: address already in use&quot;, log: nodes/n2/etcd.log); stop what listens on port 2379, or choose other ports. 2 operations were recorded.">faultline replay runs/register-partition/20261120T021406Z
faultline report runs/register-partition/20261120T021406Z
</error>
    </testcase>
  </testsuite>
</testsuites>
