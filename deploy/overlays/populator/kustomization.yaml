# SPDX-License-Identifier: Apache-2.0
# Only Import, Clone and Upload: no CRDs, controllers or roles for snapshots, restores, exports, backups or CDI.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../default
components:
  - ../../populator-only
