# What must ring, and what must not. An interval is a minute. The series are written as the programs export them:
# lib/scrape_modes.py adds the labels that Prometheus does, with and without honor_labels.
evaluation_interval: 1m
tests:
  - name: all is well
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x60'}
      - {series: 'decant_controller_leading{pod="b"}', values: '0x60'}
      - {series: 'decant_controller_claims{pod="a",phase="Failed"}', values: '0x60'}
      - {series: 'decant_controller_stuck_claims{pod="a"}', values: '0x47 1 0x11'}
      - {series: 'decant_controller_export_schedules{pod="a",state="failing"}', values: '0x60'}
      - {series: 'decant_controller_queue_oldest_seconds{pod="a"}', values: '0x60'}
      - {series: 'decant_controller_api_requests_total{verb="GET",resource="pods",code="200"}', values: '0+5x60'}
      # CDI's CRDs are installed without Decant's roles for them.
      - {series: 'decant_controller_api_requests_total{verb="get",resource="customresourcedefinitions",code="403"}', values: '0+5x60'}
      - {series: 'decant_controller_api_requests_total{verb="list",resource="cdis",code="403"}', values: '0+5x60'}
      - {series: 'decant_controller_api_requests_total{verb="list",resource="dataimportcrons",code="403"}', values: '0+5x60'}
      - {series: 'decant_controller_api_requests_total{verb="list",resource="datasources",code="403"}', values: '0+5x60'}
      - {series: 'decant_controller_agents{state="not_ready"}', values: '0x60'}
      - {series: 'decant_node_fills_total{node="n",result="succeeded",reason="OK"}', values: '0+1x60'}
      - {series: 'decant_node_pulling_fills{node="n"}', values: '1x60'}
      - {series: 'decant_node_bytes_total{node="n",kind="durable"}', values: '0+1000x60'}
      - {series: 'decant_node_csi_call_seconds_bucket{node="n",method="NodeStageVolume",le="1"}', values: '0+1x60'}
      - {series: 'decant_node_csi_call_seconds_bucket{node="n",method="NodeStageVolume",le="+Inf"}', values: '0+1x60'}
      - {series: 'decant_node_waiting_fills{node="n"}', values: '0 1 0x58'}
      - {series: 'kubevirt_cdi_dataimportcron_outdated{ns="os",cron_name="debian",pending="false"}', values: '0x5 1x30 0x25'}
      - {series: 'decant_controller_objects{kind="VolumeExport",state="stuck"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_problems{reason="agent_unreachable"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_problems{reason="no_gateway"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_problems{reason="no_volumes_namespace"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_problems{reason="certificate_invalid"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_problems{reason="certificate_expiring"}', values: '0x48 1 0x10'}
      - {series: 'decant_controller_objects{kind="Upload",state="waiting"}', values: '1x60'}
      - {series: 'decant_gateway_failing_seconds{pod="g",peer="api"}', values: '8x60'}
      - {series: 'decant_node_fills{node="awaits-upload",phase="writing"}', values: '1x60'}
      - {series: 'decant_node_pulling_fills{node="awaits-upload"}', values: '0x60'}
      - {series: 'decant_node_bytes_total{node="awaits-upload",kind="durable"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 50m, alertname: DecantObjectsStuck, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantAgentsUnreachable, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantGatewayDown, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantGatewayFailing, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantNamespaceMissing, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantCertificateInvalid, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantCertificateExpiring, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantNobodyLeads, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantClaimsFailed, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantClaimsStuck, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantSnapshotsNotStored, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantControllerBehind, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantRightMissing, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantAgentsMissing, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantFillsFail, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantFillsStuck, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantDriverSlow, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantNodeFull, exp_alerts: []}
      - {eval_time: 50m, alertname: DecantImageOutdated, exp_alerts: []}
  - name: the controllers are gone
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count(ALERTS{alertname="DecantNobodyLeads",alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x5 0x60'}
      - {series: 'decant_controller_leading{pod="b"}', values: '0x70'}
      - {series: 'decant_controller_claims{pod="a",phase="Failed"}', values: '3x60'}
      - {series: 'decant_controller_stuck_claims{pod="a"}', values: '1x37 0 1x21'}
      - {series: 'decant_controller_export_schedules{pod="a",state="failing"}', values: '1x60'}
      - {series: 'decant_controller_queue_oldest_seconds{pod="a"}', values: '9x60'}
      - {series: 'decant_controller_api_requests_total{verb="PATCH",resource="persistentvolumes",code="403"}', values: '0+5x60'}
      - {series: 'decant_controller_agents{state="not_ready"}', values: '2x60'}
      - {series: 'decant_node_fills_total{node="n",result="failed",reason="SourceError"}', values: '0+1x60'}
      - {series: 'decant_node_pulling_fills{node="n"}', values: '1x60'}
      - {series: 'decant_node_bytes_total{node="n",kind="durable"}', values: '5000x60'}
      - {series: 'decant_node_csi_call_seconds_bucket{node="n",method="NodeStageVolume",le="30"}', values: '0x60'}
      - {series: 'decant_node_csi_call_seconds_bucket{node="n",method="NodeStageVolume",le="60"}', values: '0+1x60'}
      - {series: 'decant_node_csi_call_seconds_bucket{node="n",method="NodeStageVolume",le="+Inf"}', values: '0+1x60'}
      - {series: 'decant_node_waiting_fills{node="n"}', values: '4x60'}
      - {series: 'decant_controller_objects{kind="VolumeExport",state="stuck"}', values: '1x37 0 1x21'}
      - {series: 'decant_controller_problems{reason="agent_unreachable"}', values: '1x60'}
      - {series: 'decant_controller_problems{reason="no_gateway"}', values: '1x60'}
      - {series: 'decant_controller_problems{reason="no_volumes_namespace"}', values: '1x60'}
      - {series: 'decant_controller_problems{reason="certificate_invalid"}', values: '1x60'}
      - {series: 'decant_controller_problems{reason="certificate_expiring"}', values: '1x60'}
      - {series: 'decant_gateway_failing_seconds{pod="g",peer="api"}', values: '0+60x60'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="DecantNobodyLeads", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantClaimsFailed", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantClaimsStuck", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantSnapshotsNotStored", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantControllerBehind", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantRightMissing", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantAgentsMissing", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantFillsFail", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantFillsStuck", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantDriverSlow", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantNodeFull", severity="info"}', value: 1}
          - {labels: '{alertname="DecantObjectsStuck", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantAgentsUnreachable", severity="warning"}', value: 1}
          - {labels: '{alertname="DecantGatewayDown", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantGatewayFailing", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantNamespaceMissing", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantCertificateInvalid", severity="critical"}', value: 1}
          - {labels: '{alertname="DecantCertificateExpiring", severity="warning"}', value: 1}
  - name: a golden image stays outdated
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x90'}
      - {series: 'kubevirt_cdi_dataimportcron_outdated{ns="os",cron_name="debian",pending="false"}', values: '1x90'}
    promql_expr_test:
      - expr: count by (alertname, ns, cron_name) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{alertname="DecantImageOutdated", ns="os", cron_name="debian"}', value: 1}]
  - name: drills find damage, or are overdue
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x90'}
      - {series: 'decant_backup_damaged{pod="a",namespace="shop",name="good"}', values: '0x90'}
      - {series: 'decant_backup_damaged{pod="a",namespace="shop",name="bad"}', values: '0x40 1x49'}
      - {series: 'decant_backup_ambiguous{pod="a",namespace="shop",name="good"}', values: '0x40 1x49'}
      - {series: 'decant_backup_ambiguous{pod="a",namespace="shop",name="split"}', values: '1x90'}
      - {series: 'decant_backup_degraded{pod="a",namespace="shop",name="good"}', values: '0x40 1x49'}
      - {series: 'decant_backup_hidden_changes{pod="a",namespace="shop",name="good"}', values: '0x40 1x49'}
      - {series: 'decant_backup_degraded{pod="a",namespace="shop",name="live"}', values: '1x90'}
      - {series: 'decant_backup_hidden_changes{pod="a",namespace="shop",name="live"}', values: '1x90'}
      - {series: 'decant_backup_lost{pod="a",namespace="shop",name="good"}', values: '0x90'}
      - {series: 'decant_backup_lost{pod="a",namespace="shop",name="emptied"}', values: '0x40 2x49'}
      - {series: 'decant_backup_unreadable{pod="a",namespace="shop",name="good"}', values: '0x90'}
      - {series: 'decant_backup_unreadable{pod="a",namespace="shop",name="rekeyed"}', values: '0x40 3x49'}
      - {series: 'decant_backup_drill_deadline_timestamp_seconds{pod="a",namespace="shop",name="good"}', values: '180+60x90'}
      - {series: 'decant_backup_drill_deadline_timestamp_seconds{pod="a",namespace="shop",name="late"}', values: '1800x90'}
    alert_rule_test:
      - {eval_time: 35m, alertname: DecantBackupDamaged, exp_alerts: []}
      - {eval_time: 25m, alertname: DecantBackupAmbiguous, exp_alerts: []}
      - {eval_time: 25m, alertname: DecantBackupDegraded, exp_alerts: []}
      - {eval_time: 25m, alertname: DecantBackupHiddenChange, exp_alerts: []}
      - {eval_time: 35m, alertname: DecantBackupLost, exp_alerts: []}
      - {eval_time: 35m, alertname: DecantBackupUnreadable, exp_alerts: []}
      - {eval_time: 35m, alertname: DecantDrillOverdue, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="DecantBackupDamaged", name="bad"}', value: 1}
          - {labels: '{alertname="DecantBackupAmbiguous", name="split"}', value: 1}
          - {labels: '{alertname="DecantBackupDegraded", name="live"}', value: 1}
          - {labels: '{alertname="DecantBackupHiddenChange", name="live"}', value: 1}
          - {labels: '{alertname="DecantBackupLost", name="emptied"}', value: 1}
          - {labels: '{alertname="DecantBackupUnreadable", name="rekeyed"}', value: 1}
          - {labels: '{alertname="DecantDrillOverdue", name="late"}', value: 1}
  - name: kept volumes wait for an administrator
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x90'}
      - {series: 'decant_controller_kept_volumes{pod="a",reason="MaybeShared"}', values: '2x90'}
      - {series: 'decant_controller_kept_volumes{pod="a",reason="MaybeUsed"}', values: '1x30 0x59'}
      - {series: 'decant_controller_kept_volumes{pod="a",reason="Replaced"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 59m, alertname: DecantVolumesKept, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, reason) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="DecantVolumesKept", reason="MaybeShared"}', value: 1}
  - name: kept volumes pile up
    only: DecantKeptVolumesPileUp
    interval: 5m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x600'}
      - {series: 'decant_namespace_kept_volumes{pod="a",namespace="many"}', values: '10x600'}
      - {series: 'decant_namespace_kept_volumes{pod="a",namespace="few"}', values: '9x600'}
      - {series: 'decant_namespace_kept_volumes{pod="a",namespace="expired"}', values: '30x300'}
      - {series: 'decant_namespace_kept_bytes{pod="a",namespace="few"}', values: '1e12x600'}
      - {series: 'decant_namespace_kept_bytes{pod="a",namespace="large"}', values: '2e12x600'}
    alert_rule_test:
      - {eval_time: 47h, alertname: DecantKeptVolumesPileUp, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 49h
        exp_samples:
          - {labels: '{alertname="DecantKeptVolumesPileUp", namespace="large"}', value: 1}
          - {labels: '{alertname="DecantKeptVolumesPileUp", namespace="many"}', value: 1}
  # Deadlines are seconds from the start. A follower may see a new one later than the leader.
  - name: backups and snapshots are overdue
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x90'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="a",namespace="shop",name="often"}', values: '180+60x90'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="b",namespace="shop",name="often"}', values: '180x90'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="a",namespace="shop",name="monthly"}', values: '2700000x90'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="a",namespace="shop",name="stopped"}', values: '600+60x20 1800x69'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="a",namespace="lab",name="never"}', values: '3600x90'}
      - {series: 'decant_backup_last_success_timestamp_seconds{pod="a",namespace="lab",name="never"}', values: '0x90'}
      - {series: 'decant_backup_deadline_timestamp_seconds{pod="a",namespace="lab",name="deleted"}', values: '60x20 stale'}
      - {series: 'decant_snapshot_schedule_deadline_timestamp_seconds{pod="a",namespace="shop",name="often"}', values: '180+60x90'}
      - {series: 'decant_snapshot_schedule_deadline_timestamp_seconds{pod="a",namespace="shop",name="stopped"}', values: '1800x90'}
      - {series: 'decant_snapshot_schedule_suspended{pod="a",namespace="shop",name="stopped"}', values: '0x90'}
      - {series: 'decant_snapshot_schedule_deadline_timestamp_seconds{pod="a",namespace="lab",name="paused"}', values: '60x90'}
      - {series: 'decant_snapshot_schedule_suspended{pod="a",namespace="lab",name="paused"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 35m, alertname: DecantBackupOverdue, exp_alerts: []}
      - {eval_time: 35m, alertname: DecantSnapshotOverdue, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, namespace, name) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples:
          - {labels: '{alertname="DecantBackupOverdue", namespace="shop", name="stopped"}', value: 1}
          - {labels: '{alertname="DecantBackupOverdue", namespace="lab", name="never"}', value: 1}
          - {labels: '{alertname="DecantSnapshotOverdue", namespace="shop", name="stopped"}', value: 1}
  - name: a workload stays stopped after the controller has died
    interval: 1m
    input_series:
      - {series: 'decant_workload_restart_deadline_timestamp_seconds{pod="a"}', values: '600x5 0x20 2400x5 stale'}
      - {series: 'decant_workload_restart_deadline_timestamp_seconds{pod="b"}', values: '_x60 0x10'}
    alert_rule_test:
      - {eval_time: 20m, alertname: DecantWorkloadStopped, exp_alerts: []}
      - {eval_time: 39m, alertname: DecantWorkloadStopped, exp_alerts: []}
      - {eval_time: 65m, alertname: DecantWorkloadStopped, exp_alerts: []}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="DecantWorkloadStopped"})
        eval_time: 50m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a team's workload stays stopped after the controller has died, and the total does not double the alert
    interval: 1m
    input_series:
      - {series: 'decant_workload_restart_deadline_timestamp_seconds{pod="a"}', values: '600x5 2400x25 stale'}
      - {series: 'decant_namespace_restart_deadline_timestamp_seconds{pod="a",namespace="done"}', values: '600x5 0x10 stale'}
      - {series: 'decant_namespace_restart_deadline_timestamp_seconds{pod="a",namespace="just-done"}', values: '_x25 2400x3 0 stale'}
      - {series: 'decant_namespace_restart_deadline_timestamp_seconds{pod="a",namespace="down"}', values: '2400x30 stale'}
      # The next controller ends the stop before its first scrape, so it never reports that namespace. It dies too.
      - {series: 'decant_workload_restart_deadline_timestamp_seconds{pod="b"}', values: '_x60 0x10 stale'}
    alert_rule_test:
      - {eval_time: 39m, alertname: DecantWorkloadStopped, exp_alerts: []}
      - {eval_time: 61m, alertname: DecantWorkloadStopped, exp_alerts: []}
      - {eval_time: 85m, alertname: DecantWorkloadStopped, exp_alerts: []}
    promql_expr_test:
      - expr: count by (namespace, scope) (ALERTS{alertstate="firing", alertname="DecantWorkloadStopped"})
        eval_time: 55m
        exp_samples: [{labels: '{namespace="down"}', value: 1}]
  - name: the total of stopped workloads takes over when the named scrape fails
    interval: 1m
    input_series:
      - {series: 'decant_workload_restart_deadline_timestamp_seconds{pod="a"}', values: '60x30'}
      - {series: 'decant_namespace_restart_deadline_timestamp_seconds{pod="a",namespace="down"}', values: '60x10 stale'}
    promql_expr_test:
      - expr: count by (namespace, scope) (ALERTS{alertstate="firing", alertname="DecantWorkloadStopped"})
        eval_time: 9m
        exp_samples: [{labels: '{namespace="down"}', value: 1}]
      - expr: count by (namespace, scope) (ALERTS{alertstate="firing", alertname="DecantWorkloadStopped"})
        eval_time: 20m
        exp_samples: [{labels: '{scope="cluster"}', value: 1}]
  - name: failures of PVCs, objects and exports alert once for their team, unless they are brief
    interval: 1m
    input_series:
      - {series: 'decant_controller_leading{pod="a"}', values: '1x60'}
      - {series: 'decant_controller_claims{pod="a",phase="Failed"}', values: '3x60'}
      - {series: 'decant_controller_stuck_claims{pod="a"}', values: '1x37 0 1x21'}
      - {series: 'decant_controller_objects{kind="Import",state="stuck"}', values: '1x37 0 1x21'}
      - {series: 'decant_controller_export_schedules{pod="a",state="failing"}', values: '1x60'}
      - {series: 'decant_namespace_failed_claims{namespace="shop"}', values: '3x60'}
      - {series: 'decant_namespace_stuck_claims{namespace="shop"}', values: '1x37 stale 1x21'}
      - {series: 'decant_namespace_stuck_objects{namespace="shop",kind="Import"}', values: '1x37 stale 1x21'}
      - {series: 'decant_backup_failing{namespace="shop",name="db"}', values: '1x60'}
      - {series: 'decant_namespace_failed_claims{namespace="brief"}', values: '_x37 1x2 stale'}
      - {series: 'decant_namespace_stuck_claims{namespace="brief"}', values: '_x37 1 stale'}
      - {series: 'decant_namespace_stuck_objects{namespace="brief",kind="Import"}', values: '_x36 1 stale'}
      - {series: 'decant_backup_failing{namespace="brief",name="db"}', values: '0x20 1x39'}
    promql_expr_test:
      - expr: count by (alertname, namespace, scope) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="DecantClaimsFailed", namespace="shop"}', value: 1}
          - {labels: '{alertname="DecantClaimsStuck", namespace="shop"}', value: 1}
          - {labels: '{alertname="DecantObjectsStuck", namespace="shop"}', value: 1}
          - {labels: '{alertname="DecantSnapshotsNotStored", namespace="shop"}', value: 1}
  - name: a failing pod alerts soon, and a slow start or a refused schedule after half an hour
    interval: 1m
    input_series:
      - {series: 'decant_workload_not_ready{name="crashes", reason="CrashLoopBackOff"}', values: '1x20 stale'}
      - {series: 'decant_workload_not_ready{name="slow", reason="PodsStarting"}', values: '1x40'}
      - {series: 'decant_workload_not_ready{name="rolling", reason="PodsStarting"}', values: '1x8 stale _x19 1x8 stale'}
      - {series: 'decant_snapshot_schedule_last_failed{name="refused"}', values: '1x40'}
      - {series: 'decant_snapshot_schedule_last_failed{name="retried"}', values: '1x20 0x20'}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertstate="firing", alertname=~"DecantWorkloadNotReady|DecantSnapshotFailed"})
        eval_time: 10m
        exp_samples: [{labels: '{name="crashes"}', value: 1}]
      - expr: count by (name) (ALERTS{alertstate="firing", alertname=~"DecantWorkloadNotReady|DecantSnapshotFailed"})
        eval_time: 35m
        exp_samples: [{labels: '{name="slow"}', value: 1}, {labels: '{name="refused"}', value: 1}]
  - name: totals alert once while the named metrics are not scraped
    interval: 1m
    input_series:
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_overdue"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_damaged"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_degraded"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_hidden_change"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_ambiguous"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_lost"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_unreadable"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="drill_overdue"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_overdue"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_failed"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="image_outdated"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_failing"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_not_ready"}', values: '1x70'}
      - {series: 'decant_controller_affected_objects{pod="b",problem="backup_lost"}', values: '1x70'}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="DecantBackupOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupDamaged", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupDegraded", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupHiddenChange", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupAmbiguous", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupLost", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupUnreadable", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantDrillOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantSnapshotOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantSnapshotFailed", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantWorkloadNotReady", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantImageOutdated", scope="cluster"}', value: 1}
  - name: totals do not double the named alerts, and take over when that scrape fails
    interval: 1m
    input_series:
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_overdue"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_damaged"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_degraded"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_hidden_change"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_ambiguous"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_lost"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_unreadable"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="drill_overdue"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_overdue"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_failed"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="image_outdated"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_failing"}', values: '1x140'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_not_ready"}', values: '1x140'}
      - {series: 'decant_backup_deadline_timestamp_seconds{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_damaged{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_degraded{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_hidden_changes{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_ambiguous{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_lost{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_unreadable{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_backup_drill_deadline_timestamp_seconds{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_snapshot_schedule_deadline_timestamp_seconds{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_snapshot_schedule_last_failed{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'decant_workload_not_ready{namespace="shop",name="db"}', values: '1x66 stale'}
      - {series: 'kubevirt_cdi_dataimportcron_outdated{namespace="shop",name="db"}', values: '1x66 stale'}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="DecantBackupOverdue"}', value: 1}
          - {labels: '{alertname="DecantBackupDamaged"}', value: 1}
          - {labels: '{alertname="DecantBackupDegraded"}', value: 1}
          - {labels: '{alertname="DecantBackupHiddenChange"}', value: 1}
          - {labels: '{alertname="DecantBackupAmbiguous"}', value: 1}
          - {labels: '{alertname="DecantBackupLost"}', value: 1}
          - {labels: '{alertname="DecantBackupUnreadable"}', value: 1}
          - {labels: '{alertname="DecantDrillOverdue"}', value: 1}
          - {labels: '{alertname="DecantSnapshotOverdue"}', value: 1}
          - {labels: '{alertname="DecantSnapshotFailed"}', value: 1}
          - {labels: '{alertname="DecantWorkloadNotReady"}', value: 1}
          - {labels: '{alertname="DecantImageOutdated"}', value: 1}
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 135m
        exp_samples:
          - {labels: '{alertname="DecantBackupOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupDamaged", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupDegraded", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupHiddenChange", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupAmbiguous", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupLost", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantBackupUnreadable", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantDrillOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantSnapshotOverdue", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantSnapshotFailed", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantWorkloadNotReady", scope="cluster"}', value: 1}
          - {labels: '{alertname="DecantImageOutdated", scope="cluster"}', value: 1}
  - name: totals of 0 are silent, and pods get half an hour to start
    interval: 1m
    input_series:
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_overdue"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_damaged"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_degraded"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_hidden_change"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_ambiguous"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_lost"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="backup_unreadable"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="drill_overdue"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_overdue"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="snapshot_failed"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="image_outdated"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_failing"}', values: '0x70'}
      - {series: 'decant_controller_affected_objects{pod="a",problem="workload_not_ready"}', values: '0x34 1x35'}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 64m
        exp_samples: []
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 69m
        exp_samples:
          - {labels: '{alertname="DecantWorkloadNotReady", scope="cluster"}', value: 1}
  - name: the total of kept volumes alerts without the named metrics
    only: DecantKeptVolumesPileUp
    interval: 4m
    input_series:
      - {series: 'decant_controller_affected_objects{pod="a",problem="many_kept_bytes"}', values: '1x730'}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 47h
        exp_samples: []
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 2890m
        exp_samples:
          - {labels: '{alertname="DecantKeptVolumesPileUp", scope="cluster"}', value: 1}
  - name: the total of kept volumes does not double the named alert
    only: DecantKeptVolumesPileUp
    interval: 4m
    input_series:
      - {series: 'decant_controller_affected_objects{pod="a",problem="many_kept_volumes"}', values: '1x730'}
      - {series: 'decant_namespace_kept_volumes{namespace="shop"}', values: '10x730'}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 2890m
        exp_samples:
          - {labels: '{alertname="DecantKeptVolumesPileUp"}', value: 1}
  - name: agents lack their sandbox
    interval: 1m
    input_series:
      - {series: 'decant_controller_problems{reason="agent_without_sandbox"}', values: '2x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: DecantAgentsWithoutSandbox, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, scope) (ALERTS{alertstate="firing", alertname!="DecantNobodyLeads"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="DecantAgentsWithoutSandbox"}', value: 1}
  - name: a schedule works under an upgrade exception
    interval: 1m
    input_series:
      - {series: 'decant_controller_affected_objects{problem="upgrade_exception"}', values: '1x45'}
      - {series: 'decant_schedule_upgrade_exception{namespace="shop",name="db",reason="RouteKept"}', values: '1x21 stale'}
    promql_expr_test:
      - expr: count by (name, scope) (ALERTS{alertstate="firing", alertname="DecantScheduleUsesUpgradeException"})
        eval_time: 20m
        exp_samples: [{labels: '{name="db"}', value: 1}]
      - expr: count by (name, scope) (ALERTS{alertstate="firing", alertname="DecantScheduleUsesUpgradeException"})
        eval_time: 45m
        exp_samples: [{labels: '{scope="cluster"}', value: 1}]
