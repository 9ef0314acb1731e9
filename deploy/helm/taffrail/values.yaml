# Number of pods. Each pod is a broker. To change the size of a cluster that has data, read docs/operate/cluster-size.md first: a
# broker must be decommissioned before its pod is removed.
replicas: 3

# Number of pods that are also controllers, from the first one: 1, 3 or 5, and not more than replicas. Do not change this
# without the steps in docs/operate/cluster-size.md.
controllers: 3

image:
  repository: taffrail
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of secrets

# Further settings from docs/reference/configuration.md, each key in one piece:
#   default.partitions: 6
#   topic.retention.ms: 86400000 # for new topics
#   rest.origins: https://shop.example.com # web pages that may call the API
# The chart itself sets node.id, roles, rack, data.dir, controllers, insecure.listen and the addresses.
config: {}

# Topics, queues, rules and quotas, as the file of `taffrail apply` has them (docs/reference/command-rules.md). A Job applies them after each
# installation and upgrade. It deletes no topic. Put names in quotes, because Helm reads no as false, and 1.10 as 1.1.
apply: {}

# Lets that Job delete records or users. The Job prints the word, which works once.
applyConsent: ""

# Users with passwords, which the same Job creates or updates. They need tls. Each names an existing Secret, whose key has the password
# or the whole token NAME:PASSWORD. The other keys are those of `taffrail user create`. A user has exactly the rights here and in apply.rules.
# With applyConsent, the Job deletes a user that you remove here.
# While a password changes, oldSecret names the Secret with the old one, under the same key. Removing oldSecret revokes that password.
#   - {name: billing, secret: billing, key: password, read: [orders], write: [invoices], groups: [], work: [], admin: false}
users: []

# Volume of each pod. Kubernetes cannot change it in an existing StatefulSet: see docs/reference/helm-chart.md#larger-volumes.
storage:
  size: 100Gi
  class: "" # default: the cluster's default storage class
  annotations: {} # of the claims

# Store for the closed segments of tiered topics (docs/install/object-store.md).
tier:
  store: "" # s3://BUCKET/PREFIX, or the path of a volume in extraVolumeMounts that all pods share
  s3:
    endpoint: "" # of a store that is compatible with S3, such as https://s3.example.com. Default: AWS
    region: ""
    addressing: "" # path or virtual (the bucket is in the host name). Default: path with an endpoint
    encryption: "" # AES256, aws:kms or aws:kms:dsse. Default: that of the bucket
    kmsKey: "" # id, alias or ARN of the key for aws:kms
    storageClass: "" # such as STANDARD_IA. Default: that of the bucket
    # Secret with the keys of the bucket, and the names of its two entries. Default: the role in serviceAccount.annotations.
    keys:
      secret: ""
      idKey: AWS_ACCESS_KEY_ID
      secretKey: AWS_SECRET_ACCESS_KEY
    # ConfigMap or Secret with the CAs of the store. Default: the public CAs.
    caBundle:
      configMap: ""
      secret: ""
      key: ca.crt

# Recovery points of the whole cluster in tier.store (docs/operate/backup.md).
backup:
  interval: "" # such as 5m. Default: no backups
  retention: "" # such as 30d. Default: 7d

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

# Replicas are spread over racks. A node's rack is its zone since Kubernetes 1.35, and otherwise its machine.
rack:
  # Label of the machines that names the rack instead, such as topology.kubernetes.io/zone. The chart then adds a ClusterRole
  # with which the pods read it.
  nodeLabel: ""

# Before an upgrade, a pod runs `taffrail cluster check`. It refuses an upgrade that would stop writes, or remove a node that
# has data. To skip it for one repair, add --no-hooks to `helm upgrade`.
upgradeCheck:
  enabled: true
  preSync: false # true for Argo CD, which cannot tell an upgrade from an installation

# Time that a rolling update waits after a pod is ready. A pod is ready when all other brokers have reached it. If the cluster
# has several DNS caches, set this above their time to live.
minReadySeconds: 0

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1 # 0 forbids all evictions. With more than 1, a drain can stop writes
  unhealthyPodEvictionPolicy: "" # IfHealthyBudget or AlwaysAllow

# Changes to periodSeconds, timeoutSeconds, failureThreshold or initialDelaySeconds. The defaults of the first three are 1, 5
# and 900 for startup; 10, 10 and 6 for liveness; 2, 5 and 3 for readiness.
probes:
  startup: {}
  liveness: {}
  readiness: {}

# Time between the end of a pod's readiness and SIGTERM. New connections are no longer sent to the pod by then. Only on
# Kubernetes 1.30 or newer; earlier versions send SIGTERM at once.
preStopSleepSeconds: 3

# A node hands over its leaderships, waits up to api.stop.grace.ms for calls to end, and closes its logs. It ends itself
# after that grace and 50 s more at the latest.
terminationGracePeriodSeconds: 75

# The chart needs either enforced TLS or this. With it, every program that reaches the pods can read, write and delete all data.
insecure: false

# See docs/install/security.md. Administrators and tokens are settings in config.
tls:
  generate: false # create a CA and the nodes' certificate, and keep them in Secrets. Or use secret or issuer
  secret: "" # Secret with tls.crt, tls.key and ca.crt for all nodes, as cert-manager writes it. Default: no TLS
  principal: "" # principal of that certificate, such as cert:taffrail-node
  mode: enforce # to secure a running cluster, upgrade three times: accept, prefer, enforce
  # Issuer of cert-manager, such as {name: internal-ca, kind: ClusterIssuer}. The chart then requests the certificate, and
  # secret and principal have defaults. Everyone who may use this issuer can get the certificate of a node.
  issuer: {}
  dnsNames: [] # further hosts for a generated or requested certificate, such as of a load balancer
  # ConfigMap or Secret with the CAs that all pods trust, in place of ca.crt above. A change to a new CA needs it.
  caBundle:
    configMap: ""
    secret: ""
    key: ca.crt

# Service for clients.
service:
  type: ClusterIP # or NodePort, LoadBalancer
  annotations: {}
  externalTrafficPolicy: "" # Local keeps the clients' addresses, Cluster hides them. Default: Local for a LoadBalancer
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# Routes of the Gateway API to that Service, for gRPC and for plain HTTP. Each exists if it has parentRefs. At one gateway
# they need different hostnames.
grpcRoute:
  parentRefs: []
  hostnames: []
httpRoute:
  parentRefs: []
  hostnames: []

# Whether service.type and the routes may offer the API outside of Kubernetes although TLS is not enforced.
exposeWithoutTls: false

# Some network plugins ignore it.
networkPolicy:
  enabled: true
  # Sources that may connect to the API (9650) and to Kafka gateways (9092), as in a NetworkPolicy. Default: all pods of the
  # release's namespace.
  clients: []
  # Sources that may read metrics (9652), which name topics, groups and principals. Default: the same as clients.
  metrics: []

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Alert rules for this release. They need the serviceMonitor.
prometheusRule:
  enabled: false
  labels: {}

# The web console. Without tlsSecret or trustedProxies, only `kubectl port-forward` reaches it, and the nodes must not enforce TLS.
console:
  enabled: false
  readOnly: false
  tlsSecret: "" # Secret with tls.crt and tls.key for its pages. It then has a Service, and users sign in with their passwords or tokens
  hosts: [] # names under which browsers reach it, beside those of that Service
  trustedProxies: [] # addresses or ranges of an ingress. If it ends TLS, this takes the place of tlsSecret
  path: "" # below which browsers reach it, such as /taffrail
  clusterName: "" # shown on each page
  descriptors: "" # ConfigMap with a descriptor set of protobuf as descriptors.binpb. The console reads it at its start
  valueTypes: {} # for topics, such as {"orders": shop.v1.Order}
  keyTypes: {}
  resources: {} # default: 100m of CPU, 512Mi of memory, at most 1Gi

# The nodes serve Kafka's clients inside of Kubernetes on port 9092 (docs/clients/kafka.md). With TLS enforced, clients use SASL_SSL or SSL.
kafka:
  enabled: false
  # For clients outside of Kubernetes: a Service for each pod. networkPolicy.clients must admit them.
  outside:
    addresses: [] # HOST:PORT that leads to each of these Services, in the order of the pods
    type: LoadBalancer # or ClusterIP; or NodePort, which takes that PORT
    externalTrafficPolicy: "" # as for service
    loadBalancerSourceRanges: []
    annotations: {} # {host} stands for that HOST

# Gateways for the same clients, in pods of their own. Without tlsSecret, every program that reaches port 9092 can
# read, write and delete all data, and the nodes must not enforce TLS. networkPolicy.clients and topologySpread apply to them too.
kafkaGateway:
  enabled: false
  replicas: 2
  autoCreateTopics: false
  # Secret with tls.crt and tls.key of the gateways, never that of a node: see docs/reference/helm-chart.md#kafka-gateway. Clients
  # then use SASL_SSL with their passwords or tokens.
  tlsSecret: ""
  resources: {} # default: 250m of CPU, 1Gi of memory. The heap is 40 % of the memory limit, which must be at least 640Mi

# Copier that makes topics of this cluster mirrors of those in Kafka or another cluster (docs/reference/helm-chart.md#mirror).
mirror:
  enabled: false
  file: {} # the mirror file without source and target, such as {topics: [orders, "pay*"], groups: ["*"]}
  source:
    secret: "" # Secret with the files that kafka or profile names
    kafka: "" # its entry with the settings of Kafka's client, such as client.properties
    profile: {} # or the profile of a Taffrail cluster, such as {bootstrap: "east.example.com:9650", tls-ca: ca.crt, token-file: token}
  # With tls: Secret with the copier's token for this cluster, NAME:PASSWORD.
  user:
    secret: ""
    key: password
  resources: {} # default: 500m of CPU, 1280Mi of memory. The heap is 40 % of the memory limit

# ConfigMap with the dashboard, for the sidecar of Grafana.
dashboard:
  enabled: false
  labels: {} # default: {grafana_dashboard: "1"}
  annotations: {}

# Name of the StatefulSet and all other objects. Default: from the name of the release. Set it only for a new installation,
# because the nodes find their volumes by it.
fullnameOverride: ""

commonLabels: {} # of all objects and pods, except the claims

serviceAccount:
  create: true
  name: "" # default: the name of the StatefulSet
  annotations: {}

# These replace the chart's settings, which meet Pod Security "restricted" with the user 10001. OpenShift chooses the user, so
# there: podSecurityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
podSecurityContext: {}
securityContext: {}

# For the container of a node, such as a volume with the file for jwt.keys.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Pods of `helm test`, of the upgrade check and of apply. They also get nodeSelector, tolerations and the security settings.
hooks:
  resources: {} # default: requests of 100m and 256Mi, and a limit of 512Mi
  podAnnotations: {} # such as to keep a mesh from adding a sidecar that never ends

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
