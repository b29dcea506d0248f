# SPDX-License-Identifier: Apache-2.0
# Lets anyone who has the token download all volumes of the WorkloadSnapshot db-monday, or import
# them on another cluster. See deploy/docs/tasks/exports.md.
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata:
  name: db-monday
spec:
  source:
    kind: WorkloadSnapshot
    name: db-monday
  ttlDuration: 12h # enough for the other cluster to read everything
