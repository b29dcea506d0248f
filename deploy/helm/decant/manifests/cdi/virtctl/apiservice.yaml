# SPDX-License-Identifier: Apache-2.0
# The API group from which virtctl gets the token for an upload. decant-controller sets the caBundle, unless you supply the
# Secret decant-upload-tls: then set it to your authority.
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.upload.cdi.kubevirt.io
  labels: {app.kubernetes.io/part-of: decant}
spec:
  group: upload.cdi.kubevirt.io
  version: v1beta1
  groupPriorityMinimum: 1000
  versionPriority: 15
  service: {name: decant-upload-api, namespace: decant-system, port: 443}
