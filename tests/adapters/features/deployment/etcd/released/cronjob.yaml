# Tests the StatefulSet `etcd` every night by deleting its pods, one at a time and only while all members serve.
#
#   kubectl --context CONTEXT --namespace NAMESPACE apply -f cronjob.yaml
#
# Applying it is your consent. First set the image, which needs faultline and kubectl, and the names of your pods. For TLS, mount the
# client's Secret and set ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY. The Job's log has the verdict; to keep the reports too, make
# `work` a claim.
apiVersion: v1
kind: ServiceAccount
metadata: {name: faultline}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: faultline}
rules:
  - {apiGroups: [""], resources: [pods], resourceNames: [etcd-0, etcd-1, etcd-2], verbs: [get, list, watch, delete]}
  - {apiGroups: [""], resources: [pods/log], resourceNames: [etcd-0, etcd-1, etcd-2], verbs: [get]}
  # Each of these lets the Job run any image with etcd's rights, so add them only with the action that needs them.
  # rolling-restart:
  # - {apiGroups: [apps], resources: [statefulsets], resourceNames: [etcd], verbs: [get, list, watch, patch]}
  # partition:
  # - {apiGroups: [""], resources: [pods/ephemeralcontainers, pods/attach], resourceNames: [etcd-0, etcd-1, etcd-2], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: faultline}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: faultline}
subjects: [{kind: ServiceAccount, name: faultline}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: faultline}
spec:
  schedule: "17 2 * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 3600
      template:
        spec:
          serviceAccountName: faultline
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, seccompProfile: {type: RuntimeDefault}}
          volumes: [{name: work, emptyDir: {}}]
          containers:
            - name: faultline
              image: registry.example/faultline-with-kubectl:latest
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: work, mountPath: /work}]
              workingDir: /work
              env:
                - {name: HOME, value: /work}
                - {name: TMPDIR, value: /work}
                - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
              command: [/bin/sh, -ec]
              args:
                - |
                  account=/var/run/secrets/kubernetes.io/serviceaccount api=$KUBERNETES_SERVICE_HOST
                  case $api in *:*) api="[$api]" ;; esac
                  kubectl config set-cluster own --server "https://$api:$KUBERNETES_SERVICE_PORT" --certificate-authority $account/ca.crt
                  kubectl config set users.own.tokenFile $account/token
                  kubectl config set-context own --cluster own --user own
                  exec faultline run --endpoints http://etcd-0.etcd:2379 --cluster --max-outage 10s --recovers-within 5m --time-limit 5m \
                    --actions-file kubectl --with "context=own,namespace=$NAMESPACE" --actions delete-pod,delete-leader --yes
