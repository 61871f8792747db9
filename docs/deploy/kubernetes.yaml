# Three nodes with TLS, for Kubernetes 1.31 or later. Not tested on a cluster.
#
# It needs the image of the Dockerfile, and the secrets raftd-server-tls and raftd-peer-tls from two different CAs, each
# with tls.crt, tls.key and ca.crt, valid for *.raftd.NAMESPACE.svc. Renewed secrets are read without a restart.
# To change the number of nodes, use --join and `raftctl member`: `replicas` alone does not change the membership.
apiVersion: v1
kind: Service
metadata: {name: raftd}
spec:
  clusterIP: None
  # No node is ready before a majority has found each other.
  publishNotReadyAddresses: true
  selector: {app: raftd}
  ports: [{name: raftd, port: 7001}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: raftd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: raftd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: raftd}
spec:
  serviceName: raftd
  replicas: 3
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: raftd}}
  template:
    metadata: {labels: {app: raftd}}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 7001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: raftd}}
      containers:
        - name: raftd
          image: raftd:0.1.3
          env:
            - name: ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          args:
            - --id=$(ID)
            - --data-dir=/var/lib/raftd/data
            - --listen=0.0.0.0:7001
            - --cluster=1=raftd-1.raftd.$(NAMESPACE).svc:7001,2=raftd-2.raftd.$(NAMESPACE).svc:7001,3=raftd-3.raftd.$(NAMESPACE).svc:7001
            - --quota-bytes=1GiB
            - --log-format=json
            - --cert-file=/etc/raftd/server/tls.crt
            - --key-file=/etc/raftd/server/tls.key
            - --trusted-ca-file=/etc/raftd/server/ca.crt
            - --peer-cert-file=/etc/raftd/peer/tls.crt
            - --peer-key-file=/etc/raftd/peer/tls.key
            - --peer-trusted-ca-file=/etc/raftd/peer/ca.crt
          ports: [{name: raftd, containerPort: 7001}]
          livenessProbe: {httpGet: {path: /livez, port: raftd}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: raftd}, timeoutSeconds: 5, periodSeconds: 5}
          # A CPU limit would pause the leader, and cause elections.
          resources: {requests: {cpu: "1", memory: 4Gi}, limits: {memory: 4Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftd}
            - {name: server-tls, mountPath: /etc/raftd/server, readOnly: true}
            - {name: peer-tls, mountPath: /etc/raftd/peer, readOnly: true}
      volumes:
        - {name: server-tls, secret: {secretName: raftd-server-tls}}
        - {name: peer-tls, secret: {secretName: raftd-peer-tls}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
