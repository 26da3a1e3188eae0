# docs/containers.md explains how to install, scale and repair a cluster.

# For the `condition` of a parent chart. This chart does not read it.
enabled: true
# The name of the StatefulSet and the service, which must contain "holt". Never change it later.
fullnameOverride: ""

image:
  # Build the Containerfile, and push the image to your registry.
  repository: holt
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of servers. Change it with `helm upgrade`, which moves the data first.
servers: 3
# The jobs that move the data are Helm hooks. Turn them off for tools that use `helm template`, and
# then remove servers from the cluster yourself before you lower `servers`.
scalingJobs: true
# The jobs fail after this time. Moves that have begun continue.
scalingTimeoutSeconds: 3600

# An upgrade is refused while a pod is not ready, unless it creates this revision of the release.
forceRevision: 0
# A rolling update waits this long after each pod. Keep it above the time for which DNS caches names.
minReadySeconds: 35
# With OnDelete, an upgrade restarts no pod.
updateStrategy: { type: RollingUpdate }
terminationGracePeriodSeconds: 60

founding:
  # The first so many servers found the cluster. Keep the number afterwards.
  founders: 3
  # Raft groups of the new cluster, with three replicas each.
  groups: 1
  # Whether empty founders may found a cluster. `install`: until the first `helm upgrade`. Tools
  # that use `helm template` always install, so set `never` there once the cluster exists.
  permit: install
  # An archive or backup, such as s3://bucket/path, whose data, groups and users the new cluster
  # starts with. It is read with the credentials of `archive`. Empty: the cluster starts empty.
  from: ""
  # The time to restore, such as "2026-03-01T12:00:00Z". Empty: the latest.
  until: ""
  # A secret with the age private key under `key`. Delete the secret when the servers are ready.
  keySecret: ""

# Whether a server with an empty volume replaces its predecessor, while all others are healthy.
autoReplace: true

# A secret with the keys `password` and `bus-secret`, and for the ServiceMonitor `username`.
# Empty: the chart generates one. Tools that use `helm template` need an existing one.
existingSecret: ""

# An upgrade cannot change these, because a StatefulSet's claim templates are immutable.
storage:
  size: 20Gi
  # Empty: the default class.
  className: ""

resources:
  requests: { cpu: 1, memory: 2Gi }
  limits: { memory: 2Gi }

# Whether servers must be, or should be, on different nodes and spread evenly over zones.
spread:
  nodes: required
  zones: preferred

# For the pods of servers and jobs.
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""
podLabels: {}
# Both are merged into settings that meet the "restricted" Pod Security Standard. OpenShift assigns
# the group itself, so set `fsGroup: null` there.
podSecurityContext: { fsGroup: 1000 }
securityContext: {}

# For the pods of servers only.
podAnnotations: {}
# A `podAntiAffinity` replaces that of `spread.nodes`.
affinity: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
# Times and thresholds, such as `failureThreshold: 300`. docs/containers.md has the defaults.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}

# The service for plain clients.
service:
  type: ClusterIP
  annotations: {}

tls:
  # A secret with `tls.crt`, `tls.key` and `ca.crt`. Empty: clients do not use TLS.
  secretName: ""
  required: true
  requireClientCertificates: false

backups:
  # A ReadWriteMany claim whose file system has locks. Empty: no scheduled backups.
  claimName: ""
  everySeconds: 86400
  keep: 7

archive:
  # s3://bucket/path, or a directory that all pods share through `extraVolumes`. Empty: no archive.
  location: ""
  keepSeconds: 604800
  # The age public keys, which exclude `backups.claimName`. Empty: the archive is not encrypted.
  encryptTo: []
  # A secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, if needed, AWS_REGION and
  # AWS_ENDPOINT_URL. Empty: the role of `serviceAccountName`, or of the node.
  credentialsSecret: ""

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# More options of docs/options.md, such as `maxmemory: 1gb`. Quote "yes" and "no".
options: {}
