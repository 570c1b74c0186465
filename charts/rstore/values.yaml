# Where the operator looks for stores: all namespaces when empty, else only these.
watchNamespaces: []

image:
  repository: rstore-operator
  # The chart's appVersion when empty. A digest may follow: 0.2.0@sha256:…
  tag: ""
  pullPolicy: IfNotPresent

# Image of the replicas, for stores that don't name one themselves.
replicaImage:
  repository: rstore-replica
  # The chart's appVersion when empty. A digest may follow: 0.2.0@sha256:…
  tag: ""

# For the operator's image. Stores name their own, in spec.imagePullSecrets.
imagePullSecrets: []

crds:
  # Installs and upgrades the CustomResourceDefinition; it is kept when the release is uninstalled.
  install: true

rbac:
  create: true
  # Read-only access to nodes, volumes and storage classes of the whole cluster. Without it a member whose node
  # is lost is not replaced by itself, and a condition of the store says so.
  readNodes: true
  # Reads and writes Secrets and ConfigMaps in the namespaces of stores, for their certificates. Without it new stores have
  # no TLS between members unless they ask for it, and the operator can't look after those that have it.
  secrets: true

serviceAccount:
  create: true
  # The release's name when empty.
  name: ""
  annotations: {}

# Two: another one takes over within seconds when a node is lost.
replicas: 1

leaderElection:
  enabled: true
  leaseSeconds: 15

logLevel: info

# Who chooses the user and the groups of the operator's pods, and of stores whose spec.pod.runAs does not say. Fixed:
# 65532. Platform: left out, as OpenShift wants it.
runAs: Fixed

resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi

nodeSelector: {}
affinity: {}
# Of several operators; a constraint without a labelSelector is about the release's own pods.
# It counts only those of one roll-out, unless it has its own matchLabelKeys, such as [].
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
# A lost node is left after 30 s instead of Kubernetes' five minutes: the operator is what replaces lost members.
tolerations:
  - key: node.kubernetes.io/unreachable
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
  - key: node.kubernetes.io/not-ready
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30

podAnnotations: {}
podLabels: {}

# For the pod of `helm test`, such as a label that a policy requires, or one that keeps a service mesh from adding a sidecar.
test:
  podAnnotations: {}
  podLabels: {}

# Dashboards for Grafana, rules and PodMonitors for the Prometheus operator. What needs its resources is left out
# where the cluster does not have them.
monitoring:
  enabled: false
  # Added to PodMonitors and PrometheusRule, for a Prometheus that selects by label: release: kube-prometheus-stack
  labels: {}
  podMonitors:
    enabled: true
    # With a longer one, RstoreDiskStalled can miss a disk that hangs.
    interval: 15s
    # If it is longer than the interval, the interval is used.
    scrapeTimeout: 10s
    # Secret of the type kubernetes.io/basic-auth in the release's namespace, for stores with access.metrics: Users. Prometheus
    # sends this user and password to the metrics ports of all stores, in plain text where they have no TLS: give the user no roles.
    userSecret: ""
  rules:
    enabled: true
    # Address at which you serve the pages of docs/runbooks. Each alert then has the annotation runbook_url, which leads
    # to its section: https://example.org/runbooks/store.md#rstorenoleader. The annotation runbook always has the path
    # in the repository.
    runbookUrl: ""
    # Added to every alert, for routing.
    labels: {}
    # Names of alerts that are left out.
    disabled: []
  dashboards:
    enabled: true
    # The label that Grafana's sidecar looks for.
    label: grafana_dashboard
    labelValue: "1"
    annotations: {}
    # The release's namespace when empty.
    namespace: ""
