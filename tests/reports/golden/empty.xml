<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="0" errors="0" skipped="1" time="0.000">
  <testsuite name="faultline" tests="1" failures="0" errors="0" skipped="1" time="0.000">
    <properties>
      <property name="operations" value="0 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register" name="linearizability" time="0.000">
      <skipped message="Nothing to check: the history holds no client operations."/>
    </testcase>
  </testsuite>
</testsuites>
