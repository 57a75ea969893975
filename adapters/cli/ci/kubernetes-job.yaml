# A nightly campaign on Kubernetes: an indexed Job, one completion per shard, and a Job that merges once all are complete.
#
# Kubernetes sets JOB_COMPLETION_INDEX by itself; JOB_COMPLETIONS has to say the same as `completions`. The claim has to be one that all
# pods can mount (ReadWriteMany) and hold campaign.toml. A pod that was evicted is started again and goes on where it stopped.
# Live targets make namespaces and rules of their own: they need the capabilities below; simulated ones need none.
apiVersion: batch/v1
kind: Job
metadata:
  name: faultline-campaign
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 4
  backoffLimit: 16
  activeDeadlineSeconds: 7200
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: shard
          image: registry.example/faultline:latest
          command: ["/bin/sh", "-c"]
          args:
            - |
              code=0
              faultline campaign /night/campaign.toml --out "/night/shards/$JOB_COMPLETION_INDEX" || code=$?
              # 1, 2 and 3 are results, which the merge judges; anything else is no result.
              case $code in 0|1|2|3) ;; *) exit $code ;; esac
          env:
            - name: JOB_COMPLETIONS
              value: "16"
          securityContext:
            capabilities:
              add: ["SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE"]
          resources:
            requests: {cpu: "4", memory: 4Gi}
          volumeMounts:
            - name: night
              mountPath: /night
      volumes:
        - name: night
          persistentVolumeClaim:
            claimName: faultline-night
---
# kubectl wait --for=condition=complete --timeout=2h job/faultline-campaign && kubectl apply this one
apiVersion: batch/v1
kind: Job
metadata:
  name: faultline-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: merge
          image: registry.example/faultline:latest
          command: ["/bin/sh", "-c"]
          args:
            - faultline merge /night/shards/* --out /night/merged --history /night/nights
          volumeMounts:
            - name: night
              mountPath: /night
      volumes:
        - name: night
          persistentVolumeClaim:
            claimName: faultline-night
