# SPDX-License-Identifier: Apache-2.0
# Snapshots of the reference driver, as reflinks of its volumes' files. Needs the CRDs of
# external-snapshotter.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: decant
  labels: {app.kubernetes.io/part-of: decant}
driver: csi.decant.dev
deletionPolicy: Delete
