# See docs/kubernetes.md for examples.

# The name of the StatefulSet and of the bootstrap service. Default: RELEASE, or RELEASE-stratalog in a subchart.
fullnameOverride: ""

image:
  # Built from deploy/container/Dockerfile.
  repository: stratalog
  # Default: the chart's appVersion.
  tag: ""
  # Default: that of Kubernetes.
  pullPolicy: ""
imagePullSecrets: []

# Raise it at any time. Lowering it is refused, with the command to run first, until those brokers have left the cluster.
replicas: 3
# How many of the first pods store the metadata: 1, 3 or 5. A change restarts the brokers.
controllers: 3
# With true, pods with empty volumes only join the existing cluster, and never create a new one.
# Without it, they create one if no pod with data responds.
joinOnly: false
# With true, no pod is restarted, and each new pod waits without a broker, so that you can work on its volume.
maintenance: false
# A pause between two restarts of a rolling update, after the first broker has caught up. Some Kubernetes versions ignore it.
minReadySeconds: 30

# Broker settings of docs/config.md. A change restarts the brokers one after the other.
settings:
  offsets.topic.partitions: 16
  topic.defaults.partition.count: 3

# Kubernetes does not allow a later change. To grow the volumes, edit their claims.
storage:
  size: 100Gi
  # Default: the cluster's default class.
  className: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

rack:
  # What becomes broker.rack: zone, node or none. Before Kubernetes 1.35, zone needs a ClusterRole that reads nodes.
  source: zone
  # The node label that holds the zone. Any other than this one also needs the ClusterRole.
  nodeLabel: topology.kubernetes.io/zone

service:
  # The port of the bootstrap service.
  port: 9400

disruptionBudget:
  enabled: true

# TLS, authentication and ACLs.
security:
  enabled: false
  # As given to `stratalog security init --cluster-id`.
  clusterId: stratalog
  # To secure a running cluster, upgrade with 1, then 2, then 0.
  migrationStep: 0
  # The Secret that `stratalog security kubernetes-secret` prints.
  secret: stratalog-brokers
  # In its place, a Secret with tls.crt, tls.key and ca.crt, such as one of cert-manager. All brokers share it.
  sharedCertificateSecret: ""
  # A Secret whose key `password` is the initial password of admin. Required with a shared certificate.
  adminPasswordSecret: ""
  # Additional super users, such as User:ANONYMOUS.
  superUsers: []
  # Whether clients within Kubernetes may connect without TLS and credentials, as User:ANONYMOUS.
  plaintextInside: false

# A service for each broker, and one for bootstrapping, for clients outside Kubernetes.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The advertised host, such as broker-{id}.example.com. With NodePort, the default is the node's address.
  host: ""
  port: 9094
  # With NodePort, the bootstrap port. Broker N has this port plus 1 plus N.
  nodePort: 30400
  # For each service. In values, {id} is the broker's id, or `bootstrap`.
  annotations: {}
  loadBalancerSourceRanges: []
  # Must be true to expose a cluster without security.enabled.
  allowUnsecured: false

tieredStorage:
  # s3://BUCKET/PREFIX. Give the other remote.storage.* settings in `settings`.
  url: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without one, the service account's identity is used.
  credentialsSecret: ""

tableWriter:
  enabled: false
  replicas: 2
  args: [--parallel, "2"]
  # A Secret with `username` and `password`. Default: admin.
  userSecret: ""
  envFrom: []
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }

backup:
  enabled: false
  schedule: "0 * * * *"
  # Either a bucket, such as s3://vault/main?credentials=aws, or an existing PersistentVolumeClaim.
  url: ""
  claimName: ""
  # Ends a stuck job, which would block all later ones. The next job continues its work.
  deadlineSeconds: 21600
  # With true, the CronJob is suspended, and a job that you create from it restores the backup.
  restore: false
  # Options of `stratalog backup` or `restore`, such as --prune.
  args: []
  # A Secret with `username` and `password`. Default: admin.
  userSecret: ""
  envFrom: []
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 1Gi }

# Resources for the Prometheus operator.
monitoring:
  serviceMonitor: false
  rules: false
  # The labels by which your Prometheus selects these resources.
  labels: {}
  # The label `job`, which must contain "stratalog". Default: stratalog/NAMESPACE/NAME.
  job: ""
  # With security.enabled: a Secret with `username` and `password` of a user who may describe the cluster.
  userSecret: ""

# These apply to all pods.
serviceAccount:
  create: true
  # Default: the name of the StatefulSet if `create` is true.
  name: ""
  # For workload identity, such as eks.amazonaws.com/role-arn.
  annotations: {}
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
nodeSelector: {}
tolerations: []
priorityClassName: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# These apply to brokers. By default, brokers prefer different nodes and zones.
envFrom: []
affinity: {}
topologySpreadConstraints: []
