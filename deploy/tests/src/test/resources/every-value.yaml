# A value for everything that the chart's defaults leave empty.
replicas: 5
image:
  repository: registry.example.com/logs/taffrail
  tag: 1.2.3
  pullSecrets: [registry]
config:
  default.partitions: 6
  topic.retention.ms: 31536000000
  topic.flush: commit
  auto.replace.lost.disk: true
  api.stop.grace.ms: 30000
tls:
  secret: node-certificate
  principal: cert:node
storage:
  size: 1Ti
  class: fast
resources:
  limits:
    memory: 4G
heap: 2Gi
javaOptions: -XX:MaxDirectMemorySize=1g
topologySpread:
  zone: DoNotSchedule
networkPolicy:
  clients:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: shop
  metrics:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
serviceMonitor:
  enabled: true
  labels:
    release: prometheus
podAnnotations:
  example.com/owner: logs
podLabels:
  team: logs
nodeSelector:
  disk: ssd
tolerations:
  - key: logs
    operator: Exists
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - key: disk
              operator: Exists
priorityClassName: high
