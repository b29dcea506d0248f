# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: decant
description: Fills Kubernetes volumes - a claim that names an image binds with the image in it
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
keywords: [storage, csi, volume-populator, kubevirt, import]
dependencies:
  - name: crds
    version: 0.7.0
    condition: crds.enabled
  # Helm uses the first of these values that is set. That is why values.yaml does not set protection.enabled.
  - name: protection
    version: 0.7.0
    condition: protection.enabled,crds.enabled
  # Nor does it set catalogue.enabled.
  - name: catalogue
    version: 0.7.0
    condition: catalogue.enabled,cdi.enabled
  - name: cdi
    version: 0.7.0
    condition: cdi.enabled
  - name: vmexport
    version: 0.7.0
    condition: vmexport.enabled
