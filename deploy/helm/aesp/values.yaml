# The defaults give one replica on LMDB. docs/operations/kubernetes.md explains the rest; ../examples has values to start from.

# Built from deploy/Containerfile. An empty tag is the chart's appVersion.
image:
  repository: localhost/aesp
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# More than one needs PostgreSQL or FoundationDB. Ignored while autoscaling is enabled.
replicas: 1

# Any keys of aesp.toml (docs/reference/configuration.md), merged over the chart's own. A change rolls the pods.
config: {}

# Further names by which clients reach the Host, for its certificates and for MCP clients.
hosts: []
clusterDomain: cluster.local

# The volume of the LMDB store. It stays after `helm uninstall`.
persistence:
  size: 20Gi
  storageClass: ""
  existingClaim: ""

# Set urlSecret.name to use PostgreSQL instead of LMDB.
postgresql:
  # A Secret with the URL of the database, such as postgres://USER:PASSWORD@HOST/DATABASE. A pod reads it when it starts.
  urlSecret: {name: "", key: uri}

# Set clusterFile or clusterFileConfigMap to use FoundationDB instead of LMDB.
foundationdb:
  # The content of the cluster file.
  clusterFile: ""
  # A ConfigMap that has it under the key `cluster-file`.
  clusterFileConfigMap: ""
  # An init container copies the client library from this image. Use the release of your servers.
  image: foundationdb/foundationdb:7.3.79
  # For an upgrade of the servers: images of other minor releases, whose client libraries are loaded too.
  externalClientImages: []

# With `at`, `file` or `adopt`, the nodes stop and a Job prepares the store.
restore:
  # The point of the backup: latest, a time, or a version in quotes.
  at: ""
  # Or an export to import, in one of `volumeMounts`.
  file: ""
  # The name of the new store: a folder on the volume, or a prefix in FoundationDB. Empty on PostgreSQL.
  into: ""
  # On PostgreSQL, instead of `at`: take the database into use, after PostgreSQL's tools have restored it.
  adopt: false
  # With `adopt`: the URL of a later state, such as the old database, so that the keys destroyed since stay destroyed.
  laterSecret: {name: "", key: uri}
  # With `adopt`: don't verify the audit logs.
  noVerify: false
# After a restore: its `into`, from then on. Empty for the store that the chart created.
storeName: ""

# The model that finds names in free text, as a sidecar of each node.
names:
  # Built from deploy/names/Containerfile. Empty for none.
  image: ""
  # Further flags, such as --model=FOLDER.
  args: []
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  volumeMounts: []

secrets:
  # Generate the Secrets that don't exist. Set it to false if a tool only renders the chart, and create them yourself.
  generate: true

certManager:
  # The issuer of all certificates. Pods get theirs through cert-manager's csi-driver. Empty: the Host's own authority.
  issuer: ""
  issuerKind: Issuer
  issuerGroup: cert-manager.io

# How long a terminating pod serves as before, while Services and load balancers stop sending it new connections.
preStopSeconds: 10

service:
  type: ClusterIP
  annotations: {}

# For MCP and REST. The controller must speak HTTPS to the pods; client certificates don't pass.
ingress:
  host: ""
  className: ""
  tlsSecret: ""
  annotations: {}

# TLSRoutes, for a Gateway listener in Passthrough mode. Client certificates pass.
gateway:
  parentRefs: []
  httpsHost: ""
  grpcHost: ""

# Peer links are open to the Host's pods only. The lists hold NetworkPolicy peers; an empty one admits everybody.
networkPolicy:
  enabled: true
  clientsFrom: []
  metricsFrom: []

serviceMonitor:
  enabled: false
  labels: {}

# Needs PostgreSQL or FoundationDB, and an adapter that serves aesp_calls_in_flight as a custom metric of pods.
autoscaling:
  enabled: false
  minReplicas: 3
  maxReplicas: 10
  # The average for each pod.
  callsInFlight: 500

serviceAccount:
  annotations: {}
  # For Vault's Kubernetes login. The Host itself never calls the Kubernetes API.
  mountToken: false

resources:
  requests: {cpu: 250m, memory: 512Mi}
podAnnotations: {}
podLabels: {}
affinity: {}
# Containers that start before the node and stop after it. Without a securityContext of their own, they get the node's.
sidecars: []
# Containers that run to their end before the node starts.
initContainers: []

# These four apply to the bridges too.
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Any ids but root's work. Set each to null where the platform assigns them, as OpenShift does.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# For the secrets and files that `config` refers to.
env: []
volumes: []
volumeMounts: []

# Each becomes a Deployment of `aesp runtime mcp`, which runs the servers that `aesp server add` gives the Host.
bridges: []
# - name: tools               # also the Runtime's id
#   allowPrograms: false      # whoever may add a server can then run code in its pods
#   args: []                  # further flags, such as --private-network=10.0.0.0/8 or --secret=NAME=env:VARIABLE
#   servers:                  # optional, beside the Host's: the members of mcpServers in a client's file (docs/guides/bridge.md)
#     wiki: {url: "https://wiki.example/mcp"}
#   replicas: 2
#   image: ""                 # one with the servers' programs and /usr/local/bin/aesp; empty for the Host's
#   drainSeconds: 300         # how long running calls may go on in a pod that stops
#   resources: {}
#   affinity: {}
#   podAnnotations: {}
#   sidecars: []
#   env: []
#   volumes: []
#   volumeMounts: []
