# SPDX-License-Identifier: Apache-2.0
decant_library(observe CONVERSION
    SOURCES attach_slots.c attachment_takeover.c backlog.c cache.c clone.c clone_exactness.c clone_fallback.c
        clone_grants.c entry.c growth.c node_tally.c observation.c observe.c placement.c proxy_pvc.c
        published_clone.c reader.c route_record.c snapshot.c source_writes.c storage_shortage.c
        unfit_agents.c workers_and_agents.c writer.c
    LINK decant_base decant_plan decant_kube decant_runtime decant_shared)
