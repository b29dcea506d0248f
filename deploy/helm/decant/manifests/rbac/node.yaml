# SPDX-License-Identifier: Apache-2.0
# The node agents have their own account without any role: they do not use the API, and have no token for
# it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-node
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
automountServiceAccountToken: false
