# SPDX-License-Identifier: Apache-2.0
# Describes the reference driver to Kubernetes.
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.decant.dev
  labels: {app.kubernetes.io/part-of: decant}
spec:
  # Volumes are files on one node, so there is nothing to attach. To test attaching:
  # deploy/optional/csidriver-attach-required.yaml.
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
  # The provisioner publishes no CSIStorageCapacity objects.
  storageCapacity: false
