# SPDX-License-Identifier: Apache-2.0
# A server that requires basic authentication and a token in a header. Decant sends both only to the
# host in the URL, even after a redirect.
apiVersion: v1
kind: Secret
metadata:
  name: image-server-login
stringData:
  accessKeyId: reader
  secretKey: change-me
---
apiVersion: v1
kind: Secret
metadata:
  name: image-server-token
stringData:
  # Each value is a header line.
  token: "X-Image-Token: change-me-too"
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: protected-import
spec:
  http:
    url: "https://images.example.com/protected/fedora.img"
    secretRef: image-server-login
    extraHeaders:
      - "X-Purpose: volume"
    secretExtraHeaders:
      - image-server-token
