<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
  <testsuite name="faultline" tests="1" failures="1" errors="0" skipped="0" time="0.210">
    <properties>
      <property name="seed" value="8817264"/>
      <property name="run" value="runs/register-partition/20261120T021406Z"/>
      <property name="target" value="etcd"/>
      <property name="operations" value="3 succeeded, 0 failed, 0 indeterminate"/>
    </properties>
    <testcase classname="kv-append × partition+pause" name="linearizability" time="0.210">
      <failure type="double-apply" message="Process 1 issued append &quot;bread &quot; once; the get by process 2 shows it twice.">1 client 0 put &quot;milk &quot; : &quot;milk &quot;
2 client 1 append &quot;bread &quot; : &quot;milk bread &quot;
✗ client 2 get → &quot;milk bread bread &quot; : get by process 2 (line 8) returned &quot;milk bread bread &quot;, but the value is &quot;milk bread &quot; (line 6)
These states follow from the operations of the counterexample alone. The system may never have been in them.
faultline replay runs/register-partition/20261120T021406Z
faultline check runs/register-partition/20261120T021406Z/minimal.jsonl --model kv
faultline verify runs/register-partition/20261120T021406Z/history.jsonl runs/register-partition/20261120T021406Z/certificate.json
</failure>
    </testcase>
  </testsuite>
</testsuites>
