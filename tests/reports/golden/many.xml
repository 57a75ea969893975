<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="6" failures="6" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="6" failures="6" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="operations" value="28 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register" name="linearizability" time="0.210">
      <failure type="stale-read" message="Process 1 read k0 = 7, and that is contradiction number 1.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline check many.jsonl --model register
</failure>
    </testcase>
    <testcase classname="register" name="never-written" time="0.000">
      <failure type="never-written" message="Process 1 read k1 = 7, and that is contradiction number 2.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
</failure>
    </testcase>
    <testcase classname="register" name="lost-update" time="0.000">
      <failure type="lost-update" message="Process 1 read k2 = 7, and that is contradiction number 3.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
</failure>
    </testcase>
    <testcase classname="register" name="inversion" time="0.000">
      <failure type="inversion" message="Process 1 read k3 = 7, and that is contradiction number 4.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
</failure>
    </testcase>
    <testcase classname="register" name="non-monotonic" time="0.000">
      <failure type="non-monotonic" message="Process 1 read k4 = 7, and that is contradiction number 5.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
</failure>
    </testcase>
    <testcase classname="register" name="failed-write" time="0.000">
      <failure type="failed-write" message="Process 1 read k5 = 7, and that is contradiction number 6.">1 client 0 write 1 : 1
✗ client 1 read → 7 : read by process 1 returned 7, but the register holds 1
These states follow from the operations of the counterexample alone. The system may never have been in them.
</failure>
    </testcase>
  </testsuite>
</testsuites>
