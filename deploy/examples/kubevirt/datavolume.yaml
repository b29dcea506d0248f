# SPDX-License-Identifier: Apache-2.0
# Creates a PVC and populates it with a disk image from a web server.
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata:
  name: dv1
spec:
  source:
    http:
      url: "http://disk-server/cirros-qcow2.img"
  pvc:
    storageClassName: rook-ceph-block
    volumeMode: Block
    accessModes:
      - ReadWriteMany
    resources:
      requests:
        storage: 10Gi
