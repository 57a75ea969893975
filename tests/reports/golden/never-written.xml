<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="operations" value="2 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="register" name="linearizability" time="0.210">
      <failure type="never-written" message="Process 1 read &quot;omega&quot;, but no operation ever wrote &quot;omega&quot;.">✗ client 1 read → &quot;omega&quot; : read by process 1 (line 3) returned &quot;omega&quot;, but the register holds nil
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline check out/h.minimal.jsonl --model register
faultline verify h.edn out/h.certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
