# docs/operate/containers.md explains how to install, scale and restore. NAME stands for the name of the cluster.

# NAME is the name of the release, or RELEASE-nameOverride, or fullnameOverride. Set one of the two if this chart is a
# dependency. Never change NAME later: the nodes would start on new, empty volumes.
nameOverride: ""
fullnameOverride: ""

# Build it from the Dockerfile beside this chart, and push it to your registry.
image: raftd:0.2.0
imagePullPolicy: ""
imagePullSecrets: []

# Change it with `helm upgrade`, which also changes the members. `kubectl scale` does not.
replicas: 3

# Any setting of the server except id, data-dir, cluster and join. $(ID) stands for the node's ID.
settings:
  log-format: json
# Further variables and files of the nodes, such as RAFTD_REDIS_PASSWORD from a Secret.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The quota follows from the memory. A low CPU limit would pause the leader, and cause elections.
resources:
  requests: {cpu: "1", memory: 4Gi}
  limits: {memory: 4Gi}
# A volume needs five times the memory. Without a size, a new release gets 20Gi, and an existing one keeps its size.
storage: {size: "", className: ""}

# No two nodes share a value of this label. Empty it to try the chart on one machine.
spreadAcross: kubernetes.io/hostname

# For all objects.
commonLabels: {}

# These eight apply to all pods. Under `archive` and `jobs`, they add to or override what is set here.
podLabels: {}
podAnnotations: {}
# The two contexts are merged into those of the Pod Security Standard "restricted". fsGroup is 7001, except on OpenShift.
podSecurityContext: {}
securityContext: {}
# An existing account. No pod uses the Kubernetes API.
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
tolerations: []

# The Service NAME-client. The IP families also apply to the Service NAME.
service:
  type: ""
  annotations: {}
  ipFamilyPolicy: ""
  ipFamilies: []

metrics:
  # Serves /metrics on port 7501 of each pod, without TLS. Metrics contain no keys, values or user names.
  enabled: true
  # A PodMonitor and a PrometheusRule with the alerts, for the Prometheus Operator.
  podMonitor:
    enabled: false
    # The labels by which your Prometheus selects them.
    labels: {}

tls:
  # Whether cert-manager fills the Secrets NAME-server-tls, NAME-peer-tls and NAME-root-tls. Otherwise you create them.
  certManager: false
  clusterDomain: cluster.local
  # Further host names and IP addresses by which clients reach the cluster, for cert-manager.
  extraNames: []
  # Without this, a client may log in with a password alone.
  requireClientCertificates: true

archive:
  enabled: false
  # s3://BUCKET/PREFIX. Without it the archive is on the claim NAME-archive, which outlives the release.
  url: ""
  storage: {size: 20Gi, className: ""}
  keep: 7d
  # A Secret with variables, such as AWS_ACCESS_KEY_ID.
  environmentSecret: ""
  # A Secret whose entry `key` encrypts the archive.
  keySecret: ""
  # Missing limits are those of the nodes, because `raftd archive verify` in this pod loads all data.
  resources:
    requests: {cpu: 100m, memory: 512Mi}

# The Jobs that check the settings and change the members.
jobs:
  # The check runs before anything is created. Turn it off if the same release creates its account or pull secret.
  checkSettings: true
  # Refuses an upgrade while so many nodes are down that the restart of another one would stop the cluster.
  checkMajority: true
  # By default, they request 50m and 64Mi, and are limited to 500m and 256Mi.
  resources: {}

# Only for `helm template --show-only templates/restore.yaml`, before an installation. That Job has the resources of a
# node, and otherwise the values of the archiver.
restore:
  # The flags of `raftd archive extract`, such as [--index=446] or [--latest].
  extract: []
  # Or a backup file, and the claim that has it.
  file: ""
  claim: ""
