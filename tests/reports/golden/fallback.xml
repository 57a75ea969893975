<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="operations" value="5 succeeded, 1 failed, 1 indeterminate"/>
    </properties>
    <testcase classname="cas-register" name="linearizability" time="0.210">
      <failure type="no-legal-order" message="After the longest legal prefix (3 operations, the register = 2) none of the 2 operations that may come next is legal.">1 client 0 write 1 : 1
2 client 1 write 2 : 2
3 client 0 read → 2 : 2
✗ client 3 read → 1 : read by process 3 (line 11) returned 1, but the register holds 2 (line 2)
? client 3 write 9 (as if it had timed out) : would make it 9; the read by process 3 (line 11) stays stuck
These states follow from the operations of the counterexample alone, with 1 acknowledged operation taken as optional. The system may never have been in them.
faultline check etcd_042.log --model cas-register
</failure>
    </testcase>
  </testsuite>
</testsuites>
