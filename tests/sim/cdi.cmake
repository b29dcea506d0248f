# SPDX-License-Identifier: Apache-2.0
decant_sim(cdi
    LINK decant_datavolumes decant_importcrons decant_datasources decant_profiles decant_uploadtargets decant_claims
    SOURCES cdi_datavolumes.c cdi_importcrons.c cdi_kinds.c cdi_sources.c cdi_versions.c cdi_without_agents.c
        cdi_writers.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
