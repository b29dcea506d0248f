# SPDX-License-Identifier: Apache-2.0
# In your chart, these values are below the key decant-agent. README.md describes them.
enabled: true
image:
  registry: registry.decant.dev
  tag: ""
  pullPolicy: ""
  pullSecrets: []
port: 0
metrics:
  enabled: true
  port: 0
kubeletDir: /var/lib/kubelet
resources:
  requests: {cpu: 50m, memory: 96Mi}
  limits: {memory: 1Gi}
extraArgs: []
extraEnv: []
