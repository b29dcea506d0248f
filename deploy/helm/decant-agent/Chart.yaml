# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: decant-agent
description: Adds Decant's node agent as a sidecar to the node plugin of a CSI driver
type: library
version: 0.7.0
appVersion: 0.7.0
keywords: [storage, csi, volume-populator, sidecar]
