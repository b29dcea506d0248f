# SPDX-License-Identifier: Apache-2.0
decant_sim(claims LINK decant_claims SOURCES claims_world.c claims_drivers.c claims_placement.c claims_mistakes.c claims_reports.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
