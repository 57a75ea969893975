<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="operations" value="3 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="cas-register" name="linearizability" time="0.210">
      <failure type="lost-update" message="Processes 1 and 2 both succeeded in replacing the same account = 10.">1 client 0 write 10 : 10
2 client 1 cas 10→11 : 11
✗ client 2 cas 10→12 : cas by process 2 (line 3) expected 10, but the register holds 11 (line 4)
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline check &#39;two sessions.jsonl&#39; --model cas-register --failed-cas observe
</failure>
    </testcase>
  </testsuite>
</testsuites>
