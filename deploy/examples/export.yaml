# SPDX-License-Identifier: Apache-2.0
# Lets anyone who has the token download the disk in the PVC debian-disk for one day. The download
# URLs appear in the status of the VolumeExport. See deploy/docs/tasks/exports.md.
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: debian-disk
spec:
  source:
    kind: PersistentVolumeClaim
    name: debian-disk
  ttlDuration: 24h # the default is two hours
  # Decant generates the token, unless you reference your own Secret in tokenSecretRef.
