# SPDX-License-Identifier: Apache-2.0
# A chart of its own, so that the DataSource CRD can be installed with or without CDI's other kinds.
apiVersion: v2
name: catalogue
description: The DataSource CRD, for clusters without CDI
type: application
version: 0.7.0
