# SPDX-License-Identifier: Apache-2.0
# Extracts an archive into a PVC, and shares it with a VM. KubeVirt needs the feature gate
# EnableVirtioFsStorageVolumes. In the guest, run: mount -t virtiofs site /mnt
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata: {name: site}
spec:
  contentType: archive
  http: {url: "https://example.org/site.tar.gz"}
  # KubeVirt runs virtiofsd as this user and group, so they must own the files that the guest changes.
  files: {owner: {uid: 107, gid: 107}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: site}
spec:
  dataSourceRef: {apiGroup: populator.cdi.kubevirt.io, kind: Import, name: site}
  storageClassName: rook-cephfs
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: web}
spec:
  runStrategy: Always
  template:
    spec:
      domain:
        memory: {guest: 1Gi}
        devices:
          filesystems:
            - {name: site, virtiofs: {}}
      volumes:
        - name: root
          containerDisk: {image: quay.io/containerdisks/fedora:latest}
        - name: site
          persistentVolumeClaim: {claimName: site}
