# SPDX-License-Identifier: Apache-2.0
# Allows PVCs in the namespace ns1 to clone the PVC rhel9. The owner of the namespace golden-images
# creates this grant.
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata:
  name: ns1-may-clone
  namespace: golden-images
spec:
  from:
    - {group: "", kind: PersistentVolumeClaim, namespace: ns1}
  to:
    - {group: "", kind: PersistentVolumeClaim, name: rhel9}
