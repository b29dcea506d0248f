# SPDX-License-Identifier: Apache-2.0
# Who wrote what: one line in DIR/log/audit.log for every write, so that a test can
# count the writes to one claim or prove that nobody but the controller made them. Of our own
# programs everything is kept, so that a test can compare what they ask for with what they may.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: Metadata
    users:
      - system:serviceaccount:decant-system:decant-controller
      - system:serviceaccount:decant-system:decant-gateway
      - system:serviceaccount:decant-system:decant-node
  # Whether the sidecars of the driver read its Secrets.
  - level: Metadata
    users: [system:serviceaccount:decant-system:decant-csi]
    resources:
      - group: ""
        resources: [secrets]
  - level: None
    resources:
      - group: ""
        resources: [events]
      - group: events.k8s.io
        resources: [events]
      - group: coordination.k8s.io
        resources: [leases]
  - level: Metadata
    verbs: [create, update, patch, delete, deletecollection]
  - level: None
