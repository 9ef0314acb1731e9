# Number of pods. Each pod is a broker. To change the size of a cluster that has data, read docs/cluster-size.md first: a
# broker must be decommissioned before its pod is removed.
replicas: 3

# Number of pods that are also controllers, from the first one: 1, 3 or 5, and not more than replicas. Do not change this
# without the steps in docs/cluster-size.md.
controllers: 3

image:
  repository: taffrail
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of secrets

# Further settings from docs/configuration.md, each key in one piece:
#   default.partitions: 6
#   topic.retention.ms: 86400000
# The chart itself sets node.id, roles, rack, data.dir, controllers, insecure.listen and the addresses.
config: {}

# Volume of each pod. Kubernetes cannot change it in an existing StatefulSet.
storage:
  size: 100Gi
  class: "" # default: the cluster's default storage class

resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

# Maximum heap of a node, such as 1Gi or 768Mi. It must be smaller than half of the memory limit, because direct memory may
# become as large as the heap. Default: 40 % of the memory limit.
heap: ""

# Further options for Java, separated by spaces. Commands that run in a pod get them, too. They have a garbage collector of
# their own, so do not select one here.
javaOptions: ""

# Pods are spread over machines and zones. ScheduleAnyway: as far as possible. DoNotSchedule: a pod waits until it can be
# placed evenly.
topologySpread:
  host: ScheduleAnyway
  zone: ScheduleAnyway

# Time between the end of a pod's readiness and SIGTERM. New connections are no longer sent to the pod by then. Only on
# Kubernetes 1.30 or newer; earlier versions send SIGTERM at once.
preStopSleepSeconds: 3

# A node hands over its leaderships, waits up to api.stop.grace.ms for calls to end, and closes its logs. It ends itself
# after 60 s at the latest.
terminationGracePeriodSeconds: 75

# See docs/security.md. Administrators and tokens are settings in config.
tls:
  secret: "" # Secret with tls.crt, tls.key and ca.crt for all nodes, as cert-manager writes it. Default: no TLS
  principal: "" # principal of that certificate, such as cert:taffrail-node
  mode: enforce # to secure a running cluster, upgrade three times: accept, prefer, enforce

# Unless TLS is enforced, every program that reaches port 9650 can read, write and delete all data.
networkPolicy:
  enabled: true
  # Sources that may connect to the API (9650), as in a NetworkPolicy. Default: all pods of the release's namespace.
  clients: []
  # Sources that may read metrics (9652). Default: every source.
  metrics: []

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
