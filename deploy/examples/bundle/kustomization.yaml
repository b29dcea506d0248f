# SPDX-License-Identifier: Apache-2.0
# A CSI driver that brings its own agents: see deploy/docs/tasks/embedding.md.
# agent.yaml shows what the component adds, for manifests that do not use it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - driver.yaml
# Remove this and the generator to switch the agent off. If your plugin is not a native sidecar, use
# ../../agent/pre-stop.
components:
  - ../../agent
configMapGenerator:
  - name: decant-agent
    literals:
      - driver=csi.vendor.example
      # The namespace of the DaemonSet.
      - namespace=vendor-system
      # The bundle's name. Use only lower-case letters, digits and dashes, because it is part of a Secret's name.
      - bundle=vendor
      # With hostNetwork, both ports must be free on the nodes, so choose your own.
      - port=19443
      - metricsPort=19444
      - kubeletDir=/var/lib/kubelet
