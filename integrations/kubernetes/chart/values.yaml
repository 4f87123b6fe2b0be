# The image that you have built from integrations/kubernetes/Containerfile.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# To use a cluster outside Kubernetes: some of its nodes, and a Secret whose entry key.pem has an unrestricted key.
# Without nodes, the chart runs the servers.
nodes: []
keySecret: ""

# The Troupe volumes that hold claims. Each gets a storage class, and one mount on every machine. The class of the first
# is named like the release, and the others RELEASE-VOLUME.
volumes: [kubernetes]
# Retain keeps a claim's files when you delete the claim.
reclaimPolicy: Delete

servers:
  # At least three. Each has the roles mrc and osd, and the first three also dir.
  count: 3
  # The class of the servers' disks, which should be local. Empty: the default class.
  storageClass: ""
  size: 100Gi
  memory: 4Gi
  # Turn this off only for a trial: the loss of a machine with several servers can lose data.
  spread: true
  nodeSelector: {}
  tolerations: []

# The servers also answer S3 requests, as the Service RELEASE-s3.
s3:
  enabled: false
  # A Secret whose entry s3.pem has a private key and its certificates. Empty: plain HTTP.
  tlsSecret: ""

console:
  enabled: true

driver:
  kubeletDirectory: /var/lib/kubelet
  # Where pods can use claims.
  nodeSelector: {}
  tolerations: [{operator: Exists}]
  # The memory request of each mount. A mount has no limit, because the kernel would end its spare process with it.
  mountMemory: 1Gi
  # The images of the Kubernetes CSI sidecars.
  provisionerImage: ""
  resizerImage: ""
  registrarImage: ""

# Further settings for all Troupe processes, such as troupe.tls.lifetime: 30d.
settings: {}
