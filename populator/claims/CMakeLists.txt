# SPDX-License-Identifier: Apache-2.0
decant_room(claims CONVERSION
    SOURCES agent_checks.c apply.c apply_fill.c apply_volumes.c bundle_secrets.c controller.c device_snapshots.c failing.c fills.c
        front_binding.c front_classes.c guards.c handovers.c hidden_claim.c imports.c leftovers.c listings.c
        metrics.c outages.c pinned_version.c population.c probe.c proxies.c rebind.c rebind_check.c reconcile.c released_volumes.c
        secret_changes.c uploads.c used_spares.c witnesses.c worker_share.c zeroing.c wrong_group.c
    LINK decant_base decant_web decant_net decant_registry decant_plan decant_kube decant_runtime decant_rpc
        decant_agents decant_observe)
