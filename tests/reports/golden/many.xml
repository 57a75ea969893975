<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="operations" value="28 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register" name="linearizability" time="0.210">
      <failure type="stale-read" message="Process 1 read k0 = 7, and that is contradiction number 1.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
faultline check many.jsonl --model register
</failure>
    </testcase>
  </testsuite>
</testsuites>
