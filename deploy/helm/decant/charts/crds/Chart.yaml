# SPDX-License-Identifier: Apache-2.0
# The kinds, as a chart of their own so that a value can leave them out: Helm asks none for the
# folder crds of a chart.
apiVersion: v2
name: crds
description: The kinds of Decant
type: application
version: 0.7.0
