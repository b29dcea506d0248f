# SPDX-License-Identifier: Apache-2.0
decant_sim(rolling LINK decant_restores decant_claims SOURCES rolling_database.c rolling_checks.c stops.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
