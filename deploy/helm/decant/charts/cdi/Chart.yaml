# SPDX-License-Identifier: Apache-2.0
# CDI's kinds, as a chart of their own like those of Decant. In a folder crds, they stay when the release is deleted,
# and with them the claims of all DataVolumes.
apiVersion: v2
name: cdi
description: CDI's kinds, for clusters without CDI
type: application
version: 0.7.0
