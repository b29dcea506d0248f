# SPDX-License-Identifier: Apache-2.0
# Makes decant-gateway reachable through ingress-nginx, which must run with --enable-ssl-passthrough, so
# that clients see the gateway's own certificate. The host is that of the controller's --upload-url.
#
# An Ingress that terminates TLS works too, with these annotations instead: backend-protocol "HTTPS",
# proxy-body-size "0", proxy-request-buffering "off", proxy-read-timeout "3600".
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: decant-gateway
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    nginx.ingress.kubernetes.io/ssl-passthrough: "true"
spec:
  ingressClassName: nginx
  rules:
    - host: upload.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: decant-gateway, port: {name: https}}
