# SPDX-License-Identifier: Apache-2.0
# Where the API server reaches decant-gateway (--api-listen).
apiVersion: v1
kind: Service
metadata:
  name: decant-upload-api
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  selector: {app.kubernetes.io/name: decant-gateway}
  ports:
    - {name: api, port: 443, targetPort: api}
---
# The gateway by the name that CDI's clients know.
apiVersion: v1
kind: Service
metadata:
  name: cdi-uploadproxy
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  selector: {app.kubernetes.io/name: decant-gateway}
  ports:
    - {name: https, port: 443, targetPort: https}
