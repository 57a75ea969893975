# A nightly campaign on Kubernetes: an indexed Job, one completion per shard, and a Job that merges once all are complete.
#
#   night=$(date +%F); sed "s/TONIGHT/$night/" kubernetes-job.yaml > tonight.yaml
#   kubectl apply -f tonight.yaml -l step=campaign
#   kubectl wait --for=condition=complete --timeout=2h "job/faultline-campaign-$night"
#   kubectl apply -f tonight.yaml -l step=merge
#
# The image is that of the package's Dockerfile, with your system added.
# Kubernetes sets JOB_COMPLETION_INDEX by itself; JOB_COMPLETIONS has to say the same as `completions`. The claim has to be one that all
# pods can mount (ReadWriteMany) and hold campaign.toml. A pod that was evicted is restarted, and resumes.
# Live targets make namespaces and rules of their own: they need the securityContext below; simulated ones need none.
# AppArmor's default profile denies mount(2), which namespaces need; `appArmorProfile` needs Kubernetes 1.30. Where your cluster allows
# neither, remove the securityContext: network faults then go through the proxy.
apiVersion: batch/v1
kind: Job
metadata:
  name: faultline-campaign-TONIGHT
  labels: {step: campaign}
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
          image: registry.example/my-system-with-faultline:latest
          command: ["/bin/sh", "-c"]
          args:
            - |
              code=0
              faultline campaign /night/campaign.toml --out "/night/$NIGHT/$JOB_COMPLETION_INDEX" --history /night/nights || code=$?
              # A pod fails if it could not test; what it finds fails the merge.
              [ $code -le 2 ] && [ -s "/night/$NIGHT/$JOB_COMPLETION_INDEX/campaign.json" ]
          env:
            - name: JOB_COMPLETIONS
              value: "16"
            - {name: NIGHT, value: night-TONIGHT}
          securityContext:
            appArmorProfile: {type: Unconfined}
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
apiVersion: batch/v1
kind: Job
metadata:
  name: faultline-merge-TONIGHT
  labels: {step: merge}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: merge
          image: registry.example/my-system-with-faultline:latest
          command: ["/bin/sh", "-c"]
          args:
            - faultline merge "/night/$NIGHT"/[0-9]* --out "/night/$NIGHT/merged" --history /night/nights
          env:
            - {name: NIGHT, value: night-TONIGHT}
          volumeMounts:
            - name: night
              mountPath: /night
      volumes:
        - name: night
          persistentVolumeClaim:
            claimName: faultline-night
