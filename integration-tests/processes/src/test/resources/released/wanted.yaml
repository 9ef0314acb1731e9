topics:
  released-json:
    partitions: 3
    config:
      retention.ms: 30d
  released-wanted:
    replicationFactor: 1
rules:
  - {principal: "token:released", operation: write, resource: "topic:released-json"}
quotas:
  token:released: {bytesIn: 10MB, bytesOut: 50MB, requests: 1k}
