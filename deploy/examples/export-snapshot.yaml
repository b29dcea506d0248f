# SPDX-License-Identifier: Apache-2.0
# Lets anyone who has the token download the VolumeSnapshot debian-disk-monday. The original PVC can
# stay in use. See deploy/docs/tasks/exports.md.
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: debian-disk-monday
spec:
  source:
    kind: VolumeSnapshot
    name: debian-disk-monday
