# SPDX-License-Identifier: Apache-2.0
# A chart of its own, so that a populator-only installation can leave these CRDs out.
apiVersion: v2
name: protection
description: Decant's CRDs for snapshots, restores, exports and backups
type: application
version: 0.7.0
