# SPDX-License-Identifier: Apache-2.0
# CDI's API without virtctl's: the CRDs together with their roles, as a GitOps tool applies and removes them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../../deploy/cdi/crds
  - ../../../../../deploy/cdi
