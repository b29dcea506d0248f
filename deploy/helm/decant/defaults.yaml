# SPDX-License-Identifier: Apache-2.0
# Without any value the chart gives what "kubectl apply -k deploy/default" gives. An empty value
# means: as in those manifests. The comment of each value is its row in README.md.

enabled: true # For a parent chart that lists this chart with `condition: decant.enabled`.

image:
  registry: registry.decant.dev # The registry to which you pushed the images of deploy/image/build.
  tag: "" # Tag of these images. Default: the chart's appVersion.
  pullPolicy: "" # Always, IfNotPresent or Never. Default: Kubernetes decides.
  pullSecrets: [] # Secrets for pulling images, as `{name: regcred}`. Worker pods need them in `volumesNamespace` too.

# What a parent chart and all its parts share. Its other values under global are left to the others;
# where this chart is installed by itself, an unknown one is refused.
global:
  imageRegistry: "" # Registry of all images; replaces `image.registry` and the registry of the sidecars.
  imagePullSecrets: [] # Additional Secrets for pulling images, as `regcred` or `{name: regcred}`.

nameOverride: "" # Names objects RELEASE-NAME-controller and so on, instead of decant-controller; see [names](#names).
fullnameOverride: "" # Names them FULLNAME-controller and so on; takes precedence over `nameOverride`.

# Namespace of the temporary PVCs. Users must have no permissions there.
volumesNamespace: decant-volumes

# CSI drivers whose volumes the node agents populate in direct mode, in addition to those that are tested or declared.
directDrivers:
  - csi.decant.dev

# Existing namespaces to [prepare for uploads, backups and restores](../../docs/tasks/operations.md#prepare-a-namespace),
# as `{shop: {groups: [shop-developers]}}`. Each also accepts `users`, `serviceAccounts`, `hooks` and `logins`.
teams: {}

# Groups that may read StorageClasses, CSIDrivers, VolumeSnapshotClasses and the controller's Lease, as `kubectl decant` does.
discoveryGroups:
  - system:authenticated

logLevel: "" # debug, info, warn or error. Default: info.

http_proxy: "" # Proxy for sources with http URLs, as `http://proxy.example.com:3128`, for agents, worker pods and bundled agents.
https_proxy: "" # The same for https URLs.
no_proxy: "" # Hosts and networks to reach without a proxy, as `.svc,.corp.example,10.0.0.0/8`.

cache:
  limit: "" # Storage for the cached volumes and their ready-made clones (`spares`) of all Imports; see deploy/docs/tasks/cache.md. Default: 500Gi.
  namespaceLimit: "" # The same for one namespace. Default: 100Gi.
  maxDays: "" # Age at which a cached volume is read from its source again, as text; "0": never. Default: 30.
  sharedNamespaces: [] # Namespaces whose Imports share cached volumes with each other, or `*` for all.

keptVolumes:
  namespaceLimit: "" # Total size of the old PVs that restores and moves may keep in one namespace, as `500Gi`; see deploy/docs/tasks/kept-volumes.md. Default: the ResourceQuota, or else 5 PVs for each PVC.

crds:
  enabled: true # Install and upgrade the CRDs. Helm never deletes them or rolls them back.

# Snapshots, restores, exports and backups. Set `protection.enabled=false` to leave out their CRDs, controllers and
# roles; see deploy/docs/reference/installation-options.md.
protection: {}

# Set `catalogue.enabled=true` to install the DataSource CRD without CDI's other kinds, and the ReferenceGrant CRD if the
# cluster lacks it. Only for clusters without CDI; see deploy/docs/reference/installation-options.md.
catalogue: {}

cdi:
  enabled: false # Serve CDI's kinds, such as DataVolume. Only for clusters without CDI; see deploy/docs/tasks/datavolumes.md.

vmexport:
  enabled: false # Serve the kind that `virtctl vmexport` uses. Only for clusters without KubeVirt; see deploy/docs/tasks/exports.md.

volumePopulators:
  enabled: true # Register Import, Clone and Upload as VolumePopulators, if the cluster has that API.

classesWithoutCsi:
  rewriteClaims: false # Switch PVCs to Decant's wrapper StorageClass instead of rejecting them. Requires Kubernetes 1.36; see deploy/docs/tasks/kind-and-k3s.md.
  hostDirectories: [] # Additional directories on the nodes whose volumes may be cloned and exported.

openshift:
  enabled: false # Let OpenShift admit the pods. Not tried there; see deploy/docs/tasks/openshift.md.

controller:
  replicas: 2 # One leads, the others are on standby.
  extraArgs: [] # Additional options of decant-controller.
  extraEnv: [] # Additional environment variables, as in a container's `env`.
  resources: {} # Replaces the container's resources.
  podLabels: {} # Additional labels for the pods.
  podAnnotations: {} # Additional annotations for the pods.
  priorityClassName: "" # Replaces the PriorityClass that the chart creates.
  updateStrategy: {} # The Deployment's `strategy`.
  nodeSelector: {} # Replaces the pods' nodeSelector.
  tolerations: [] # The pods' tolerations.
  affinity: {} # The pods' affinity.
  serviceAccount:
    labels: {} # Additional labels for the ServiceAccount.
    annotations: {} # Annotations of the ServiceAccount.
  podDisruptionBudget:
    enabled: true # Create a PodDisruptionBudget. It lets a drain evict every controller.

node:
  enabled: true # Install the node agents. false: a CSI driver ships them, see deploy/docs/tasks/embedding.md.
  kubeletDir: /var/lib/kubelet # kubelet's `--root-dir`, also for the reference CSI driver.
  extraArgs: [] # Additional options of decant-node, as `--limit-rate=100Mi`, `--deny-address=10.0.0.0/8`, `--fills=16`.
  extraEnv: [] # Additional environment variables, as in a container's `env`.
  resources: {} # Replaces the container's resources.
  podLabels: {} # Additional labels for the pods.
  podAnnotations: {} # Additional annotations for the pods.
  priorityClassName: "" # Replaces the PriorityClass that the chart creates.
  updateStrategy: {} # The DaemonSet's `updateStrategy`.
  nodeSelector: {} # Replaces the pods' nodeSelector.
  tolerations: [] # Replaces the pods' tolerations, which tolerate every taint.
  affinity: {} # The pods' affinity. Virtual nodes, such as Fargate's, are always excluded.
  serviceAccount:
    labels: {} # Additional labels for the ServiceAccount.
    annotations: {} # Annotations of the ServiceAccount.

# The pods that populate volumes of all other CSI drivers; see deploy/docs/concepts/worker-pods.md.
worker:
  enabled: true # false: only node agents populate PVCs, and only with CSI drivers in direct mode.
  extraArgs: [] # Additional options of decant-node in these pods.
  extraEnv: [] # Additional environment variables, as in a container's `env`.
  resources: {} # Replaces the container's resources.
  podLabels: {} # Additional labels for the pods.
  podAnnotations: {} # Additional annotations for the pods.
  priorityClassName: "" # The pods' priority class.
  nodeSelector: {} # Replaces the pods' nodeSelector.
  tolerations: [] # The pods' tolerations.
  affinity: {} # The pods' affinity.
  guardResources: {} # Replaces the resources of guard pods, which keep autoscalers from removing busy nodes. By default they request none.
  nonRoot: false # Write Block volumes without root as well. The container runtime must give devices to the pod's user.
  drainsWait: false # Make a drain wait for the imports on its node, including those of the node agent; see deploy/optional/drains-wait.yaml.

# The gateway for uploads; see deploy/docs/tasks/upload.md.
gateway:
  enabled: true # Install the gateway and its roles.
  url: "" # URL that clients use, as `https://upload.example.org`. Default: the Ingress' first host, otherwise the Service inside the cluster.
  apiPort: 0 # Port on which the API server reaches the pods with `cdi.enabled`. Default: 10250, but an upgrade keeps a port that works.
  replicas: 2 # Every replica serves every request.
  extraArgs: [] # Additional options of decant-gateway.
  extraEnv: [] # Additional environment variables, as in a container's `env`.
  resources: {} # Replaces the container's resources.
  podLabels: {} # Additional labels for the pods.
  podAnnotations: {} # Additional annotations for the pods.
  priorityClassName: "" # Replaces the PriorityClass that the chart creates.
  updateStrategy: {} # The Deployment's `strategy`.
  nodeSelector: {} # Replaces the pods' nodeSelector.
  tolerations: [] # The pods' tolerations.
  affinity: {} # The pods' affinity.
  serviceAccount:
    labels: {} # Additional labels for the ServiceAccount.
    annotations: {} # Annotations of the ServiceAccount.
  podDisruptionBudget:
    enabled: true # Create a PodDisruptionBudget. It lets a drain evict every gateway.
  service:
    type: ClusterIP # ClusterIP, NodePort or LoadBalancer.
    labels: {} # Additional labels for the Service.
    annotations: {} # Annotations of the Service, for example for a cloud's load balancer.
    nodePort: 0 # The port on each node. Default: Kubernetes chooses one.
    externalTrafficPolicy: "" # Cluster or Local.
    loadBalancerClass: "" # Class of the load balancer. Default: the cluster's.
    loadBalancerIP: "" # Address of the load balancer, if the cloud supports it.
    loadBalancerSourceRanges: [] # Networks that may reach the load balancer.
  ingress:
    enabled: false # Create an Ingress. Its controller must pass TLS through, or use TLS to the gateway.
    className: "" # Class of the Ingress. Default: nginx.
    labels: {} # Additional labels for the Ingress.
    annotations: {} # Replaces the annotations that make ingress-nginx pass TLS through.
    hosts: [] # Hosts of the Ingress. Default: the host of `gateway.url`.
    tls: [] # As in an Ingress, `{secretName: upload-tls, hosts: [upload.example.org]}`, if the Ingress terminates TLS.

# The reference CSI driver, whose volumes are on one node: for demos, tests and edge nodes.
csi:
  enabled: false # Install the reference CSI driver.
  extraArgs: [] # Additional options of decant-csi.
  extraEnv: [] # Additional environment variables, as in a container's `env`.
  resources: {} # Replaces the container's resources.
  podLabels: {} # Additional labels for the pods.
  podAnnotations: {} # Additional annotations for the pods.
  priorityClassName: "" # Replaces the PriorityClass that the chart creates.
  updateStrategy: {} # The DaemonSet's `updateStrategy`.
  nodeSelector: {} # Replaces the pods' nodeSelector.
  tolerations: [] # Replaces the pods' tolerations, which tolerate every taint.
  affinity: {} # The pods' affinity. Virtual nodes, such as Fargate's, are always excluded.
  serviceAccount:
    labels: {} # Additional labels for the ServiceAccount.
    annotations: {} # Annotations of the ServiceAccount.

networkPolicy:
  enabled: true # Create NetworkPolicies for Decant's pods; see deploy/operations/network.yaml.
  egress: false # Allow the outgoing connections that Decant needs, and no others; see deploy/optional/egress.yaml.
  allowClusterAddresses: [] # Services (`minio.storage`) or CIDR blocks that all Imports and exports may reach, even if NetworkPolicies deny that to their namespace.

monitoring:
  enabled: false # Install PodMonitors and alerts. Needs the CRDs of the Prometheus operator.
  namedMetrics: true # Also scrape the metrics that name namespaces and PVCs, with a ServiceAccount token that may get /metrics.
  manualUrl: "" # URL at which you serve deploy/docs, for the alerts' runbook links.
