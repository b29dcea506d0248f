# SPDX-License-Identifier: Apache-2.0
# An image that is downloaded only once. Each PVC is cloned from a cached volume, and two clones are
# kept ready so that new PVCs bind immediately. See deploy/docs/tasks/cache.md.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: debian-cached
spec:
  http:
    url: https://cloud.debian.org/images/cloud/bookworm/latest/debian-12-genericcloud-amd64.qcow2
  cache:
    spares: 2
