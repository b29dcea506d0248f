# SPDX-License-Identifier: Apache-2.0
# Alerts, each with what to do; more in deploy/docs/reference/alerts.md. tests/package/alerts.yaml tests
# them. They do not depend on the names of pods.
#
# An alert about a team's object has that team's namespace in the label `namespace`. Without honor_labels, Prometheus
# renames that label to exported_namespace, so each rule restores it with label_replace() before it aggregates.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: decant
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  groups:
    - name: decant
      rules:
        - alert: DecantNobodyLeads
          expr: (sum(max_over_time(decant_controller_leading[1m])) or vector(0)) == 0
          for: 2m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantnobodyleads
            summary: No controller leads, so no PVC is populated
            description: >-
              No decant-controller has held the Lease for two minutes. Check the pods and their logs
              (kubectl -n decant-system get pods; kubectl -n decant-system get lease
              decant-controller).
        - alert: DecantClaimsFailed
          expr: >-
            max by (namespace) (
            label_replace(decant_namespace_failed_claims, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantclaimsfailed
            summary: '{{ $value }} PVCs in namespace {{ $labels.namespace }} have failed'
            description: >-
              Somebody has to change them or their sources. kubectl decant status -n {{ $labels.namespace }}
              lists them with their errors.
        - alert: DecantClaimsStuck
          expr: >-
            max by (namespace) (
            label_replace(max_over_time(decant_namespace_stuck_claims[3m]), "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantclaimsstuck
            summary: '{{ $value }} PVCs in namespace {{ $labels.namespace }} keep failing without progress'
            description: >-
              kubectl decant status -n {{ $labels.namespace }} lists them with their errors. See "A PVC is stuck" in
              deploy/docs/tasks/troubleshooting.md.
        # The series exists only while objects are stuck, so alert if it exists more than a third of the time.
        - alert: DecantObjectsStuck
          expr: >-
            count_over_time(max by (namespace, kind) (
            label_replace(decant_namespace_stuck_objects, "namespace", "$1", "exported_namespace", "(.+)"))[3m:30s]) > 2
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantobjectsstuck
            summary: 'Objects of the kind {{ $labels.kind }} in namespace {{ $labels.namespace }} keep failing'
            description: >-
              kubectl describe {{ $labels.kind }} -n {{ $labels.namespace }} shows their errors.
        - alert: DecantAgentsUnreachable
          expr: max(decant_controller_problems{reason="agent_unreachable"}) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantagentsunreachable
            summary: 'The controller cannot reach the agents on {{ $value }} nodes'
            description: Their pods are Ready. Run kubectl decant doctor to see the nodes and the errors.
        - alert: DecantAgentsWithoutSandbox
          expr: max(decant_controller_problems{reason="agent_without_sandbox"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantagentswithoutsandbox
            summary: 'The agents on {{ $value }} nodes cannot start their sandbox'
            description: They leave their jobs to worker pods. Run kubectl decant doctor to see the missing features.
        - alert: DecantGatewayDown
          expr: max(decant_controller_problems{reason="no_gateway"}) > 0
          for: 5m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantgatewaydown
            summary: No gateway is ready
            description: Uploads and downloads fail. Check the decant-gateway Deployment.
        - alert: DecantGatewayFailing
          expr: max by (pod, peer) (decant_gateway_failing_seconds) > 60
          for: 5m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantgatewayfailing
            summary: 'All calls from {{ $labels.pod }} to the {{ $labels.peer }} fail'
            description: Uploads and downloads through this gateway fail. Check its log and its network.
        - alert: DecantNamespaceMissing
          expr: max(decant_controller_problems{reason="no_volumes_namespace"}) > 0
          for: 2m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantnamespacemissing
            summary: The volumes namespace is missing or being deleted
            description: No PVC can be populated. Install Decant again to recreate the namespace.
        - alert: DecantCertificateInvalid
          expr: max(decant_controller_problems{reason="certificate_invalid"}) > 0
          for: 5m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantcertificateinvalid
            summary: '{{ $value }} certificates are missing, expired or not valid yet'
            description: Run kubectl decant doctor to see which Secrets are affected.
        - alert: DecantCertificateExpiring
          expr: max(decant_controller_problems{reason="certificate_expiring"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantcertificateexpiring
            summary: '{{ $value }} certificates are overdue for renewal'
            description: Run kubectl decant doctor to see when they expire.
        - alert: DecantSnapshotsNotStored
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_failing, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotsnotstored
            summary: 'The snapshots of {{ $labels.namespace }}/{{ $labels.name }} cannot be stored in their bucket'
            description: >-
              kubectl describe volumeexport {{ $labels.name }} -n {{ $labels.namespace }} says why. See "Check it" in
              deploy/docs/tasks/disaster-recovery.md.
        # The controller computes each deadline from the cron expression and the last success, or the creation.
        - alert: DecantBackupOverdue
          expr: >-
            time() - max by (namespace, name) (
            label_replace(decant_backup_deadline_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 10m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupoverdue
            summary: 'The backup of {{ $labels.namespace }}/{{ $labels.name }} is overdue by {{ $value | humanizeDuration }}'
            description: >-
              No complete backup has reached the bucket in time. kubectl describe volumeexport {{ $labels.name }} -n
              {{ $labels.namespace }} says why. See "Check it" in deploy/docs/tasks/disaster-recovery.md.
        - alert: DecantBackupDamaged
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_damaged, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupdamaged
            summary: '{{ $value }} backups of {{ $labels.namespace }}/{{ $labels.name }} cannot be restored'
            description: >-
              Objects are missing from the bucket, or a drill has found damage. kubectl describe volumeexport
              {{ $labels.name }} -n {{ $labels.namespace }} says where. See "If a backup is damaged" in
              deploy/docs/tasks/disaster-recovery.md.
        - alert: DecantBackupDegraded
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_degraded, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupdegraded
            summary: 'The latest backup of {{ $labels.namespace }}/{{ $labels.name }} is Degraded'
            description: >-
              It can be restored, but does not count as protection. kubectl describe volumeexport {{ $labels.name }} -n
              {{ $labels.namespace }} shows what it lacks.
        - alert: DecantBackupHiddenChange
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_hidden_changes, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackuphiddenchange
            summary: 'Backups of {{ $labels.namespace }}/{{ $labels.name }} may lack changes'
            description: >-
              A backup has found a change in data that seemed unchanged. That backup is correct. kubectl describe
              volumeexport {{ $labels.name }} -n {{ $labels.namespace }} shows it in status.hiddenChanges.
              If that lists a CSI driver, other namespaces still use its changed block tracking, until an
              administrator sets the storage trait changed-block-tracking to "false".
        - alert: DecantBackupAmbiguous
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_ambiguous, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupambiguous
            summary: 'A lost PVC would not get the latest backup of {{ $labels.namespace }}/{{ $labels.name }}'
            description: >-
              kubectl describe volumeexport {{ $labels.name }} -n {{ $labels.namespace }} shows the cause in
              the Unambiguous condition.
        - alert: DecantBackupLost
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_lost, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackuplost
            summary: '{{ $value }} backups of {{ $labels.namespace }}/{{ $labels.name }} have vanished from the bucket'
            description: >-
              Look for a lifecycle rule or another writer. kubectl describe volumeexport {{ $labels.name }} -n
              {{ $labels.namespace }} names the backups. See "Check it" in deploy/docs/tasks/disaster-recovery.md.
        - alert: DecantBackupUnreadable
          expr: >-
            max by (namespace, name) (
            label_replace(decant_backup_unreadable, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupunreadable
            summary: '{{ $value }} backups of {{ $labels.namespace }}/{{ $labels.name }} cannot be opened'
            description: >-
              The key in the Secret was replaced, or the store refuses to hand the backups out. kubectl describe
              volumeexport {{ $labels.name }} -n {{ $labels.namespace }} says which. See "Check it" in
              deploy/docs/tasks/disaster-recovery.md.
        - alert: DecantDrillOverdue
          expr: >-
            time() - max by (namespace, name) (
            label_replace(decant_backup_drill_deadline_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantdrilloverdue
            summary: 'The drill of {{ $labels.namespace }}/{{ $labels.name }} is overdue by {{ $value | humanizeDuration }}'
            description: >-
              No drill has restored its backups in time. kubectl describe volumeexport {{ $labels.name }} -n
              {{ $labels.namespace }} says why. See "Drills" in deploy/docs/tasks/disaster-recovery.md.
        - alert: DecantSnapshotOverdue
          expr: >-
            time() - max by (namespace, name) (
            label_replace(decant_snapshot_schedule_deadline_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")) > 0
            unless max by (namespace, name) (
            label_replace(decant_snapshot_schedule_suspended, "namespace", "$1", "exported_namespace", "(.+)")) == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotoverdue
            summary: 'The snapshot of {{ $labels.namespace }}/{{ $labels.name }} is overdue by {{ $value | humanizeDuration }}'
            description: >-
              The schedule has taken no complete snapshot in time. kubectl describe workloadsnapshot {{ $labels.name }} -n
              {{ $labels.namespace }} says why.
        # The subquery remembers the last value, because the pods stay away while no controller runs.
        # A controller that has restarted cannot report 0 for a stop that it never saw, so a value is forgotten
        # once a controller has been scraped for two minutes without the namespace's series.
        - alert: DecantWorkloadStopped
          expr: >-
            time() - (last_over_time(max by (namespace) (
            label_replace(decant_namespace_restart_deadline_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)"))[2d:1m]) > 0) > 0
            unless last_over_time(timestamp(max by (namespace) (
            label_replace(decant_namespace_restart_deadline_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")))[2d:1m])
            < scalar(last_over_time(timestamp(max(decant_workload_restart_deadline_timestamp_seconds))[2d:1m])) - 120
          for: 2m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantworkloadstopped
            summary: 'Decant should have let stopped pods in namespace {{ $labels.namespace }} start again {{ $value | humanizeDuration }} ago'
            description: >-
              Check that the controller runs, and find the snapshot or restore in {{ $labels.namespace }} whose
              status.stopped is true.
        # The replicas of a move or rolling snapshot start one after another. Each has half an hour.
        - alert: DecantWorkloadNotReady
          expr: >-
            max by (namespace, kind, name) (
            label_replace(decant_workload_not_ready{reason!="PodsStarting"}, "namespace", "$1", "exported_namespace", "(.+)"))
            or max by (namespace, kind, name) (
            label_replace(decant_workload_not_ready, "namespace", "$1", "exported_namespace", "(.+)"))
            and count_over_time(max by (namespace, kind, name) (
            label_replace(decant_workload_not_ready, "namespace", "$1", "exported_namespace", "(.+)"))[30m:1m]) >= 30
          for: 2m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantworkloadnotready
            summary: 'Pods that {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} stopped or froze are not Ready again'
            description: kubectl decant status -n {{ $labels.namespace }} says why.
        - alert: DecantSnapshotFailed
          expr: >-
            max by (namespace, name) (
            label_replace(decant_snapshot_schedule_last_failed, "namespace", "$1", "exported_namespace", "(.+)")) == 1
          for: 30m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotfailed
            summary: 'The latest snapshot of {{ $labels.namespace }}/{{ $labels.name }} was refused or has failed'
            description: kubectl decant status -n {{ $labels.namespace }} says why.
        - alert: DecantScheduleUsesUpgradeException
          expr: >-
            max by (namespace, kind, name, reason) (
            label_replace(decant_schedule_upgrade_exception, "namespace", "$1", "exported_namespace", "(.+)")) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantscheduleusesupgradeexception
            summary: >-
              {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} works only because it did before an
              upgrade ({{ $labels.reason }})
            description: >-
              Read that condition of the schedule, and allow or end the exception. See
              deploy/docs/tasks/upgrade-exceptions.md.
        - alert: DecantControllerBehind
          expr: max(decant_controller_queue_oldest_seconds) > 5
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantcontrollerbehind
            summary: The controller is too slow
            description: >-
              A PVC has waited {{ $value | humanizeDuration }} to be processed. The API server may
              be slow (decant_controller_api_request_seconds), or the pod's CPU may be limited.
        # The controller sends the excluded requests to detect optional features. A 403 means that the feature is off.
        - alert: DecantRightMissing
          expr: >-
            sum by (verb, resource) (rate(decant_controller_api_requests_total{code="403"}[5m])
            unless decant_controller_api_requests_total{verb="get",resource="customresourcedefinitions"}
            unless decant_controller_api_requests_total{verb="list",resource=~"cdis|dataimportcrons|datasources|volumeimportsources|virtualmachineexports"}) > 0
          for: 5m
          labels: {severity: critical}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantrightmissing
            summary: 'The controller lacks the permission to {{ $labels.verb }} {{ $labels.resource }}'
            description: >-
              Restore the RBAC rules by running helm upgrade or kubectl apply -k with the same version
              and settings that you used to install Decant.
        - alert: DecantAgentsMissing
          expr: min(decant_controller_agents{state="not_ready"}) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantagentsmissing
            summary: '{{ $value }} agents are not ready'
            description: >-
              Volumes on their nodes are not populated. kubectl -n decant-system get pods -l
              app.kubernetes.io/name=decant-node -o wide; an agent's /readyz says why.
        - alert: DecantFillsFail
          expr: >-
            sum by (node, reason) (increase(decant_node_fills_total{result="failed"}[15m])) > 2
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantfillsfail
            summary: 'Populating PVCs fails on {{ $labels.node }}: {{ $labels.reason }}'
            description: The agent's log has a line for each, with the PVC (msg="fill failed").
        - alert: DecantFillsStuck
          expr: >-
            sum by (node) (decant_node_pulling_fills) > 0
            and sum by (node) (rate(decant_node_bytes_total{kind="durable"}[10m])) == 0
          for: 10m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantfillsstuck
            summary: 'Populating PVCs makes no progress on {{ $labels.node }}'
            description: >-
              A volume is being populated, and no byte has been written for ten minutes: the source or the
              storage does not respond.
        - alert: DecantDriverSlow
          expr: >-
            histogram_quantile(0.9, sum by (le, method, node)
            (rate(decant_node_csi_call_seconds_bucket[15m]))) > 30
          for: 5m
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantdriverslow
            summary: 'The CSI driver takes {{ $value | humanizeDuration }} for {{ $labels.method }} on {{ $labels.node }}'
            description: Check the log of the CSI driver's node plugin on that node.
        - alert: DecantNodeFull
          expr: min_over_time(decant_node_waiting_fills[15m]) > 0
          labels: {severity: info}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantnodefull
            summary: 'PVCs are queued on {{ $labels.node }}'
            description: >-
              {{ $value }} PVCs have waited for a quarter of an hour. Raise --fills and the memory limit
              of the agent, or its --limit-rate.
        # Decant frees the PVs with the excluded reasons by itself.
        - alert: DecantVolumesKept
          expr: max by (reason) (decant_controller_kept_volumes{reason!~"HasSnapshots|HasViews|Replaced"}) > 0
          for: 1h
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantvolumeskept
            summary: '{{ $value }} released PVs use storage until you free them ({{ $labels.reason }})'
            description: kubectl decant status -A lists each PV with the command that frees it.
        # By default, the undo snapshot of a restore expires after a day.
        - alert: DecantKeptVolumesPileUp
          expr: >-
            max by (namespace) (
            label_replace(decant_namespace_kept_volumes, "namespace", "$1", "exported_namespace", "(.+)")) >= 10
            or max by (namespace) (
            label_replace(decant_namespace_kept_bytes, "namespace", "$1", "exported_namespace", "(.+)")) >= 2 ^ 40
          for: 2d
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantkeptvolumespileup
            summary: 'Kept PVs pile up in namespace {{ $labels.namespace }}'
            description: >-
              They use storage that no quota counts. kubectl decant status -n {{ $labels.namespace }} lists them.
        - alert: DecantImageOutdated
          expr: >-
            max by (namespace, ns, cron_name) (
            label_replace(kubevirt_cdi_dataimportcron_outdated, "namespace", "$1", "ns", "(.+)")) > 0
          for: 1h
          labels: {severity: warning}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantimageoutdated
            summary: 'The golden image of {{ $labels.ns }}/{{ $labels.cron_name }} is outdated'
            description: >-
              For an hour, new disks have been clones of an old version, or there is none. kubectl decant images -n
              {{ $labels.ns }} says why.
    # Each alert on named metrics has a counterpart here, with the same name and severity. It fires from a total, and
    # only while the named metric is not scraped. Its "for" is at least two minutes, because the scrapes are separate.
    - name: decant-totals
      rules:
        - alert: DecantClaimsFailed
          expr: >-
            sum(decant_controller_claims{phase="Failed"}) > 0
            unless on () decant_namespace_failed_claims
          for: 5m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantclaimsfailed
            summary: '{{ $value }} PVCs have failed'
            description: kubectl decant status -A shows which.
        - alert: DecantClaimsStuck
          expr: >-
            max(max_over_time(decant_controller_stuck_claims[3m])) > 0
            unless on () max_over_time(decant_namespace_stuck_claims[3m])
          for: 5m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantclaimsstuck
            summary: '{{ $value }} PVCs keep failing without progress'
            description: Run kubectl decant doctor to list them with their errors.
        - alert: DecantObjectsStuck
          expr: >-
            max by (kind) (avg_over_time(decant_controller_objects{state="stuck",kind!="PersistentVolumeClaim"}[3m])) > 0.3
            unless on () max_over_time(decant_namespace_stuck_objects[3m])
          for: 5m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantobjectsstuck
            summary: 'Objects of the kind {{ $labels.kind }} keep failing'
            description: Run kubectl decant doctor to list them with their errors.
        - alert: DecantSnapshotsNotStored
          expr: >-
            max(decant_controller_export_schedules{state="failing"}) > 0
            unless on () decant_backup_failing
          for: 30m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotsnotstored
            summary: 'Snapshots of {{ $value }} schedules cannot be stored in their bucket'
            description: kubectl decant status -A shows which.
        # Both alerts outlast their metrics, so this one gives way to the other alert rather than to its metric.
        - alert: DecantWorkloadStopped
          expr: >-
            time() - (last_over_time(max(decant_workload_restart_deadline_timestamp_seconds)[2d:1m]) > 0) > 0
            unless on () ALERTS{alertname="DecantWorkloadStopped",scope=""}
          for: 2m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantworkloadstopped
            summary: 'Decant should have let stopped pods start again {{ $value | humanizeDuration }} ago'
            description: Check that the controller runs, and find the snapshot or restore whose status.stopped is true.
        - alert: DecantBackupOverdue
          expr: >-
            max(decant_controller_affected_objects{problem="backup_overdue"}) > 0
            unless on () decant_backup_deadline_timestamp_seconds
          for: 10m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupoverdue
            summary: 'The backups of {{ $value }} VolumeExports are overdue'
            description: kubectl decant status -A shows which.
        - alert: DecantBackupDamaged
          expr: >-
            max(decant_controller_affected_objects{problem="backup_damaged"}) > 0
            unless on () decant_backup_damaged
          for: 2m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupdamaged
            summary: '{{ $value }} VolumeExports have backups that cannot be restored'
            description: kubectl decant status -A shows which.
        - alert: DecantBackupDegraded
          expr: >-
            max(decant_controller_affected_objects{problem="backup_degraded"}) > 0
            unless on () decant_backup_degraded
          for: 30m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupdegraded
            summary: 'The latest backups of {{ $value }} VolumeExports are Degraded'
            description: kubectl decant status -A shows which.
        - alert: DecantBackupHiddenChange
          expr: >-
            max(decant_controller_affected_objects{problem="backup_hidden_change"}) > 0
            unless on () decant_backup_hidden_changes
          for: 30m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackuphiddenchange
            summary: 'Backups of {{ $value }} VolumeExports may lack changes'
            description: >-
              The VolumeExports have status.hiddenChanges. If that lists a CSI driver, other namespaces still use
              its changed block tracking, until you set the storage trait changed-block-tracking to "false".
        - alert: DecantBackupAmbiguous
          expr: >-
            max(decant_controller_affected_objects{problem="backup_ambiguous"}) > 0
            unless on () decant_backup_ambiguous
          for: 30m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupambiguous
            summary: 'A lost PVC would not get the latest backup of {{ $value }} VolumeExports'
            description: kubectl decant status -A shows which.
        - alert: DecantBackupLost
          expr: >-
            max(decant_controller_affected_objects{problem="backup_lost"}) > 0
            unless on () decant_backup_lost
          for: 2m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackuplost
            summary: 'Backups of {{ $value }} VolumeExports have vanished from the bucket'
            description: kubectl decant status -A shows which.
        - alert: DecantBackupUnreadable
          expr: >-
            max(decant_controller_affected_objects{problem="backup_unreadable"}) > 0
            unless on () decant_backup_unreadable
          for: 2m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantbackupunreadable
            summary: '{{ $value }} VolumeExports have backups that cannot be opened'
            description: kubectl decant status -A shows which.
        - alert: DecantDrillOverdue
          expr: >-
            max(decant_controller_affected_objects{problem="drill_overdue"}) > 0
            unless on () decant_backup_drill_deadline_timestamp_seconds
          for: 10m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantdrilloverdue
            summary: 'The drills of {{ $value }} VolumeExports are overdue'
            description: kubectl decant status -A shows which.
        - alert: DecantSnapshotOverdue
          expr: >-
            max(decant_controller_affected_objects{problem="snapshot_overdue"}) > 0
            unless on () decant_snapshot_schedule_deadline_timestamp_seconds
          for: 10m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotoverdue
            summary: 'The snapshots of {{ $value }} schedules are overdue'
            description: kubectl decant status -A shows which.
        - alert: DecantSnapshotFailed
          expr: >-
            max(decant_controller_affected_objects{problem="snapshot_failed"}) > 0
            unless on () decant_snapshot_schedule_last_failed
          for: 30m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantsnapshotfailed
            summary: 'The latest snapshots of {{ $value }} schedules were refused or have failed'
            description: kubectl decant status -A shows which.
        - alert: DecantWorkloadNotReady
          expr: >-
            (max(decant_controller_affected_objects{problem="workload_failing"}) > 0 or
            min_over_time(max(decant_controller_affected_objects{problem="workload_not_ready"})[30m:1m]) > 0 and
            max(decant_controller_affected_objects{problem="workload_not_ready"} offset 30m) > 0)
            unless on () decant_workload_not_ready
          for: 2m
          labels: {severity: critical, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantworkloadnotready
            summary: '{{ $value }} snapshots, restores or moves have stopped or frozen pods that are not Ready again'
            description: kubectl decant status -A shows which.
        - alert: DecantKeptVolumesPileUp
          expr: >-
            max(decant_controller_affected_objects{problem=~"many_kept_volumes|many_kept_bytes"}) > 0
            unless on () decant_namespace_kept_volumes
          for: 2d
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantkeptvolumespileup
            summary: 'Kept PVs pile up in at least {{ $value }} namespaces'
            description: kubectl decant status -A shows which.
        - alert: DecantImageOutdated
          expr: >-
            max(decant_controller_affected_objects{problem="image_outdated"}) > 0
            unless on () kubevirt_cdi_dataimportcron_outdated
          for: 1h
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantimageoutdated
            summary: '{{ $value }} golden images are outdated'
            description: kubectl decant images -A shows which.
        - alert: DecantScheduleUsesUpgradeException
          expr: >-
            max(decant_controller_affected_objects{problem="upgrade_exception"}) > 0
            unless on () decant_schedule_upgrade_exception
          for: 15m
          labels: {severity: warning, scope: cluster}
          annotations:
            runbook_url: deploy/docs/reference/alerts.md#decantscheduleusesupgradeexception
            summary: 'Schedules depend on {{ $value }} upgrade exceptions'
            description: See deploy/docs/tasks/upgrade-exceptions.md.
