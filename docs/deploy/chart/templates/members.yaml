{{- $name := include "raftd.name" . -}}
# Not a hook: with --wait, Helm would run a hook only once the new pods are ready, which they are only as members.
apiVersion: batch/v1
kind: Job
{{- /* A Job cannot be changed, so each change gets a new one. */}}
{{- $change := list .Release.Revision .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
{{ include "raftd.metadata" (list . (print "-grow-" $change)) }}
spec:
  template:
    {{- include "raftd.jobPod" (list . "grow") | nindent 4 }}
            {{- include "raftd.root" . | nindent 12 }}
          {{- include "raftd.script" (.Files.Get "scripts/grow.sh") | nindent 10 }}
          volumeMounts: [{name: root-tls, mountPath: /etc/raftd/root}]
      restartPolicy: Never
      volumes: [{name: root-tls, secret: {secretName: {{ $name }}-root-tls}}]
---
apiVersion: batch/v1
kind: Job
{{ include "raftd.metadata" (list . "-shrink") }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # It must not remove a member after Helm has given up.
  activeDeadlineSeconds: 240
  backoffLimit: 2
  template:
    {{- include "raftd.jobPod" (list . "shrink") | nindent 4 }}
            {{- include "raftd.root" . | nindent 12 }}
          # Before the first installation, neither the ConfigMap nor the Secret need exist.
          envFrom: [{prefix: FORMER_, configMapRef: {name: {{ quote $name }}, optional: true}}]
          {{- $check := dig "checkMajority" true (.Values.jobs | default dict) | ternary (.Files.Get "scripts/majority.sh") "" }}
          {{- include "raftd.script" (print $check (.Files.Get "scripts/shrink.sh")) | nindent 10 }}
          volumeMounts: [{name: root-tls, mountPath: /etc/raftd/root}]
      restartPolicy: Never
      volumes: [{name: root-tls, secret: {secretName: {{ $name }}-root-tls, optional: true}}]
