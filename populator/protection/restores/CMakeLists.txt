# SPDX-License-Identifier: Apache-2.0
decant_library(restores CONVERSION
    SOURCES backup_contents.c backup_exclusion.c backup_listing.c metadata_loss.c
        applied_manifests.c copy_labels.c mixed_ages.c moved_fields.c
        move_command.c protected_owners.c repeats.c
        controller.c initial_status.c move.c objects.c observe.c
        observe_volume.c old_volumes.c plan.c read_objects.c requests.c sources.c status.c
        strip_metadata.c unchanged_claims.c undo.c undo_snapshots.c uninstall.c vm.c vm_revisions.c vm_storage.c
        empty_claims.c final_pvc.c kept_limit.c kept_volume_reports.c swap_checks.c volume_steps.c
        changes.c messages.c
        choose_definition.c volume_roles.c write_definition.c
    LINK decant_base decant_web decant_net decant_kube decant_runtime decant_snapshots
        decant_shared decant_workloads)
