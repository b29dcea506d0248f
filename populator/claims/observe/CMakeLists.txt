# SPDX-License-Identifier: Apache-2.0
decant_room(observe CONVERSION
    SOURCES backlog.c cache.c clone.c entry.c fallback.c fillers.c grants.c node_tally.c observation.c observe.c placement.c shortage.c
        proxy_claim.c route_record.c slots.c snapshot.c successor.c writer.c
    LINK decant_base decant_plan decant_kube decant_runtime decant_agents)
