# Whom each alert concerns. Every alert in rules.yaml must be in one of the two lists.
#
# Alerts about Decant itself, a node or a PV, which an administrator handles. They may not use a team's metrics.
administrator:
  - DecantAgentsMissing
  - DecantAgentsUnreachable
  - DecantAgentsWithoutSandbox
  - DecantCertificateExpiring
  - DecantCertificateInvalid
  - DecantControllerBehind
  - DecantDriverSlow
  - DecantFillsFail
  - DecantFillsStuck
  - DecantGatewayDown
  - DecantGatewayFailing
  - DecantNamespaceMissing
  - DecantNobodyLeads
  - DecantNodeFull
  - DecantRightMissing
  - DecantVolumesKept
# Alerts about a team's objects. Each row has the series of a team that must get the alert, and those of a team that
# must not. The teams' objects have the same names. Timestamps are seconds from the start.
team:
  DecantBackupAmbiguous:
    - [{decant_backup_ambiguous: 1}, {decant_backup_ambiguous: 0}]
  DecantBackupDamaged:
    - [{decant_backup_damaged: 1}, {decant_backup_damaged: 0}]
  DecantBackupDegraded:
    - [{decant_backup_degraded: 1}, {decant_backup_degraded: 0}]
  DecantBackupHiddenChange:
    - [{decant_backup_hidden_changes: 1}, {decant_backup_hidden_changes: 0}]
  DecantBackupLost:
    - [{decant_backup_lost: 1}, {decant_backup_lost: 0}]
  DecantBackupOverdue:
    - [{decant_backup_deadline_timestamp_seconds: 60}, {decant_backup_deadline_timestamp_seconds: 90000}]
  DecantBackupUnreadable:
    - [{decant_backup_unreadable: 1}, {decant_backup_unreadable: 0}]
  DecantClaimsFailed:
    - [{decant_namespace_failed_claims: 1}, {}]
  DecantClaimsStuck:
    - [{decant_namespace_stuck_claims: 1}, {}]
  DecantDrillOverdue:
    - [{decant_backup_drill_deadline_timestamp_seconds: 60}, {decant_backup_drill_deadline_timestamp_seconds: 90000}]
  DecantImageOutdated:
    - [{kubevirt_cdi_dataimportcron_outdated: 1}, {kubevirt_cdi_dataimportcron_outdated: 0}]
  DecantKeptVolumesPileUp:
    - [{decant_namespace_kept_volumes: 10}, {decant_namespace_kept_volumes: 9}]
    - [{decant_namespace_kept_bytes: 2000000000000}, {decant_namespace_kept_bytes: 1}]
  DecantObjectsStuck:
    - [{decant_namespace_stuck_objects: 1}, {}]
  DecantScheduleUsesUpgradeException:
    - [{decant_schedule_upgrade_exception: 1}, {}]
  DecantSnapshotFailed:
    - [{decant_snapshot_schedule_last_failed: 1}, {decant_snapshot_schedule_last_failed: 0}]
  DecantSnapshotOverdue:
    - - {decant_snapshot_schedule_deadline_timestamp_seconds: 60, decant_snapshot_schedule_suspended: 0}
      - {decant_snapshot_schedule_deadline_timestamp_seconds: 90000, decant_snapshot_schedule_suspended: 0}
    - - {decant_snapshot_schedule_deadline_timestamp_seconds: 60, decant_snapshot_schedule_suspended: 0}
      - {decant_snapshot_schedule_deadline_timestamp_seconds: 60, decant_snapshot_schedule_suspended: 1}
  DecantSnapshotsNotStored:
    - [{decant_backup_failing: 1}, {decant_backup_failing: 0}]
  DecantWorkloadNotReady:
    - [{decant_workload_not_ready: 1}, {}]
    - [{'decant_workload_not_ready reason=PodsStarting': 1}, {}]
  DecantWorkloadStopped:
    - - {decant_namespace_restart_deadline_timestamp_seconds: 60}
      - {decant_namespace_restart_deadline_timestamp_seconds: 0}
    - - {decant_namespace_restart_deadline_timestamp_seconds: 60}
      - {decant_namespace_restart_deadline_timestamp_seconds: 90000}
