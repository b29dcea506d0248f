# SPDX-License-Identifier: Apache-2.0
# The namespace data publishes the PVC prices-v1 as prices, with one cache for all teams. To approve or roll
# back a version, change spec.source. The first two objects are what this command creates:
#   kubectl decant publish prices pvc/prices-v1 --to team-a -n data
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataSource
metadata:
  name: prices
  namespace: data
  annotations:
    populator.cdi.kubevirt.io/cache: "true"
spec:
  source:
    pvc: {namespace: data, name: prices-v1}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata:
  name: datasource.prices.team-a
  namespace: data
spec:
  from:
    - {group: "", kind: PersistentVolumeClaim, namespace: team-a}
  to:
    - {group: cdi.kubevirt.io, kind: DataSource, name: prices}
---
# The team references this Clone from any number of PVCs, claim templates and ephemeral volumes.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Clone
metadata:
  name: prices
  namespace: team-a
spec:
  source: {kind: DataSource, namespace: data, name: prices}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: prices
  namespace: team-a
spec:
  dataSourceRef: {apiGroup: populator.cdi.kubevirt.io, kind: Clone, name: prices}
  storageClassName: decant
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
