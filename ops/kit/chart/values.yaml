# See docs/guides/kubernetes.md.

# Required: an image built from the Containerfile, such as registry.example/steelworks:0.5.0.
image: ""
# Names of Secrets with the registry's login.
imagePullSecrets: []

# Required: either both files (--set-file) or existingSecret.
join:
  # The join file from: steel cert init --host RELEASE-control
  control: ""
  # The invitation from: steel cert invite --ephemeral
  invitation: ""
  # A Secret with the same files, under the keys control.join and workers.invite.
  existingSecret: ""

# Seconds that a deleted pod has before it is killed. It must exceed the time that a checkpoint takes.
gracePeriodSeconds: 600

# A ReadWriteMany PersistentVolumeClaim that every pod mounts at /shared.
sharedClaim: ""

control:
  # The volume with the jobs, runs, uploads and downloaded models. Neither value can change after the installation.
  storage: 100Gi
  storageClass: ""
  # Secrets whose key "token" holds an API token with that role.
  adminTokenSecret: ""
  viewerTokenSecret: ""
  # The memory limit includes what is used of sharedMemory.
  resources:
    requests: {cpu: "1", memory: 4Gi}
    limits: {memory: 4Gi}
  # The size of /dev/shm. For a pod with several GPUs, use the shared memory that steel plan prints.
  sharedMemory: 2Gi
  # Settings of the node (HOCON), as for steel node --config.
  settings: ""
  # Environment variables, and a Secret with further ones such as HF_TOKEN.
  env: {}
  envSecret: ""
  nodeSelector: {}
  tolerations: []

workers:
  # The number of pods.
  replicas: 2
  # NVIDIA GPUs of each pod. The pod runs one worker process for each.
  gpus: 0
  # Worker processes of a pod without GPUs.
  cpuProcesses: 1
  runtimeClassName: ""
  # The disk space of a pod, for copies of models and parts of checkpoints. It is requested from the host's disk, unless
  # resources names ephemeral-storage. With a storageClass, each pod gets a volume of this size instead.
  storage: 10Gi
  storageClass: ""
  # The remaining keys are as for control.
  resources:
    requests: {cpu: "1", memory: 8Gi}
    limits: {memory: 8Gi}
  sharedMemory: 4Gi
  settings: ""
  env: {}
  envSecret: ""
  nodeSelector: {}
  tolerations: []

# Admits only this release's pods to all ports except that of the API.
networkPolicy: true

# A route of the Gateway API, version 1.4 or newer.
gateway:
  # The host name of the API and the dashboard. Without it, there is no route.
  host: ""
  # The Gateway, its namespace if that is not the release's, and its HTTPS listener. Without one, all listeners serve.
  name: ""
  namespace: ""
  listener: ""
  # A ConfigMap whose key ca.crt has the cluster's ca.pem.
  caConfigMap: ""

ingress:
  # The host name of the API and the dashboard. Without it, there is no Ingress.
  host: ""
  className: ""
  # The Secret with the host's certificate. Without it, the controller uses its default certificate.
  tlsSecret: ""
  annotations: {}
