# SPDX-License-Identifier: Apache-2.0
decant_sim(changed_blocks LINK simulated_bucket decant_exports decant_snapshots decant_claims
    SOURCES exports_fixture.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free
        dc_delta_query_start dc_delta_query_free)
