# SPDX-License-Identifier: Apache-2.0
# A PVC in the style of older CDI manifests, which specifies its source in annotations instead of
# dataSourceRef.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: fedora
  annotations:
    cdi.kubevirt.io/storage.import.endpoint: "http://cdi-file-host.cdi/fedora.img"
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
