# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# The values of a fleet. docs/operating/kubernetes.md explains how to set it up.

# Instances, each a pod with an enclave and a gateway. With a single instance, each restart of its pod loses the key.
# New instances join without a restart of the others.
replicas: 3

# The enclave's executable: dev, server or production. The last one is Nitro's, and does not start in a pod.
mode: dev

# For the mode server, which also needs tokens and an audit log. Root on a node, and anyone who may create pods here,
# run commands in them or read their volumes, can take the key alone. See "The server level" in
# docs/operating/kubernetes.md.
server:
  # Whether the volume holds the quorum key too, so that any snapshot of it can sign. Choose it before the ceremony.
  autoUnlock: false
  # Allows autoUnlock in a release that will never hold real money.
  insecureTest: false
  # A volume for each enclave, with its identity and its state. Keep it out of backups.
  size: 1Gi
  # Empty: the cluster's default class.
  storageClass: ""

# The fingerprint of the quorum key, 64 hexadecimal digits. Leave it empty until the key exists.
expectedQuorumKey: ""

# Whether the gateways demand tokens. auto: if the release had them from its installation. create: yes. existing: yes,
# from a secret of your own. none: no. See docs/operating/kubernetes.md.
tokens: auto

# TLS between the gateways and their clients and peers. A new release in the mode server requires one of these values.
tls:
  # A secret with tls.crt, tls.key and ca.crt. docs/operating/kubernetes.md lists the names in the certificate.
  existingSecret: ""
  # Allows plain HTTP in the mode server: for a test, or if a service mesh encrypts the pods' traffic.
  allowPlaintext: false

image:
  repository: renclave-v2
  # Empty: the chart's appVersion.
  tag: ""
  # sha256:… ; replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent

imagePullSecrets: []

# Parts of the names of all objects. Empty: built from the names of the release and the chart.
nameOverride: ""
fullnameOverride: ""

# Before you change memory or add a CPU limit, read "Sizes" in docs/operating/kubernetes.md.
gateway:
  # 1024 or higher.
  port: 3000
  # Use "::" in an IPv6-only cluster.
  address: 0.0.0.0
  resources:
    requests:
      cpu: 100m
      memory: 64Mi
    limits:
      memory: 256Mi

enclave:
  resources:
    requests:
      cpu: 100m
      memory: 48Mi
    limits:
      # In the mode server, the first start needs 285 MB. Otherwise 128Mi is enough.
      memory: 384Mi

logLevel: info
logFormat: json

# Other settings of either process, with the names from docs/reference/settings.md, such as
# MAX_IN_FLIGHT: "256". Write numbers as strings. Settings that the chart sets itself are refused.
settings: {}

# A volume for each gateway, with its audit log, its inbox and the last freeze. Without it, production's rules sign
# nothing. To change this in a release that exists, see "The audit log" in docs/operating/kubernetes.md.
audit:
  # true, false or auto: "helm install" adds the volumes, and an upgrade keeps what the release has.
  enabled: auto
  # Copies of the peers' logs take up to 1,024 MiB each, and together about half of this at most.
  size: 10Gi
  # When a new file begins: monthly or never. No file is deleted.
  rotate: monthly
  # Empty: the cluster's default class.
  storageClass: ""

# Events for a chat or a program. Add their receiver to networkPolicy.egress.
webhook:
  # The name of a secret with the key "url". Gateways read it at startup, so a change needs a rolling restart.
  existingSecret: ""
  # Whether events are signed, with the key "secret" of the same secret.
  signed: false
  # For a chat: slack, discord, teams, mattermost, telegram or ntfy. Empty: the standard body, for programs.
  format: ""
  # Where people open the console. It can then set up a first passkey, and a chat's notice links to its request.
  consoleUrl: ""

# Signers that share a journal in your PostgreSQL: one sends, and the others stand by. You create both secrets. See
# docs/operating/container-signers.md.
signer:
  enabled: false
  replicas: 2
  # A secret with the keys CALLER.pem, quorum, gateway-token, token and node, and the files that the arguments name.
  existingSecret: ""
  caller: payouts
  # Wallets and options of "renclave signer".
  arguments: [hot.wallet]
  database:
    # Without the password: postgresql://signer@db.example:5432/journal?sslrootcert=database.crt
    # The server is verified unless the URL has an sslmode. Put its CA in the signer's secret, as database.crt.
    url: ""
    # The secret with the password, and its key.
    existingSecret: ""
    key: password
  # A volume for each signer's copy of the audit logs of all instances.
  copy:
    size: 10Gi
    # Empty: the cluster's default class.
    storageClass: ""
  # Tokens with roles, instead of "token": a secret with the token file as "tokens", and for podMonitor, a token with
  # the role read as "monitor".
  tokens:
    existingSecret: ""
  # A secret with tls.crt and tls.key for NAME-signer.NAMESPACE.svc, and for podMonitor, ca.crt.
  tls:
    existingSecret: ""
  # Who may call the signers: a list of network policy peers.
  clients: []
  # The pods of Prometheus, in the same form. With a network policy, podMonitor scrapes the signers only if this is set.
  monitors: []
  # The database, the nodes and a webhook's receiver: egress rules, each with "to" and "ports".
  egress: []
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 512Mi
  # The HAProxy in each pod, which passes calls on to the signer that sends.
  balancer:
    # The target "balancer" of docker/Dockerfile, with its tag or digest.
    image: renclave-v2-balancer:0.5.0
    # HAProxy resolves only full names.
    clusterDomain: cluster.local
    resources:
      requests:
        cpu: 10m
        memory: 32Mi
      limits:
        memory: 128Mi

# A private root for development attestation (docs/internals/trial-security.md): the name of a secret, and the key in it
# that holds the file. Anyone who can read secrets or create pods in the namespace can get it.
developmentRoot:
  existingSecret: ""
  key: root.pem

# The service for clients. It leads only to instances that are ready.
service:
  type: ClusterIP
  port: 3000
  annotations: {}

# Whether to keep instances on separate nodes: preferred, required (never two on one node) or none.
antiAffinity: preferred

# How instances are spread over zones.
topologySpread:
  enabled: true
  topologyKey: topology.kubernetes.io/zone
  maxSkew: 1
  whenUnsatisfiable: ScheduleAnyway

nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

podDisruptionBudget:
  enabled: true
  # Instances that drains of nodes may remove at a time, 0 or 1. With a single instance, use 0: a drain then waits, and
  # does not end the only enclave that has the key.
  maxUnavailable: 1

networkPolicy:
  enabled: true
  # Who may reach the gateways besides the instances: a list of network policy peers. Empty: no other client.
  clients: []
  # What else the pods may reach, such as the receiver of webhooks: egress rules, each with "to" and "ports".
  egress: []
  # The cluster's DNS servers. With a DNS cache on each node, use its address: - ipBlock: {cidr: 169.254.20.10/32}
  dns:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
      podSelector:
        matchLabels:
          k8s-app: kube-dns

# An account without rights. Its token is not mounted.
serviceAccount:
  create: true
  # Empty: the name of the other objects, or "default" if no account is created.
  name: ""
  annotations: {}

# Seconds that a stopping pod keeps serving (DRAIN_MS), until every load balancer has noticed. It is killed 11 seconds
# later: its two processes stop one after the other, and each takes at most 5 seconds.
drainSeconds: 4
# Seconds that a pod must be ready before the next one is updated.
minReadySeconds: 5

# For the Prometheus operator. Add the pods of Prometheus to networkPolicy.clients and signer.monitors.
podMonitor:
  enabled: false
  interval: 30s
  labels: {}
