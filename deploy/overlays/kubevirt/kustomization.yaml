# SPDX-License-Identifier: Apache-2.0
# Everything of the default installation, and CDI's kind DataVolume: for clusters without CDI, with or without
# KubeVirt. Read deploy/docs/tasks/datavolumes.md first: a cluster with CDI must not get this.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../default
  - ../../cdi/crds
  - ../../cdi
  - ../../cdi/virtctl
