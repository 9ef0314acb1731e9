# Sample configuration: one node that stores its data on this machine and accepts connections only from it.
# Use it with: taffrail server --config taffrail.yaml
# Environment variables such as TAFFRAIL_NODE_ID=1 and options such as --set node.id=1 override this file.

node.id: 0                        # unique in the cluster; the data directory is bound to it
data.dir: /var/lib/taffrail

api.listen: 127.0.0.1:9650        # clients and other nodes, gRPC
raft.listen: 127.0.0.1:9651       # other controllers
http.listen: 127.0.0.1:9652       # /metrics, /healthz and /readyz

# For a cluster, list the same controllers on every node, as id@host:raftPort:apiPort. Replace 127.0.0.1 above by an
# address that the other nodes reach. That needs the certificates of `taffrail security init` (docs/install/three-machines.md).
# In a laboratory, insecure.listen: true
# does instead: then every program that reaches the ports can read, write and delete all data.
#
# tls.certificate: /etc/taffrail/node.pem
# tls.key: /etc/taffrail/node.key
# tls.ca: /etc/taffrail/ca.pem
# security.nodes: cert:node
# security.administrators: cert:admin
# controllers:
#   - 0@10.0.0.10:9651:9650
#   - 1@10.0.0.11:9651:9650
#   - 2@10.0.0.12:9651:9650
