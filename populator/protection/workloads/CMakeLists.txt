# SPDX-License-Identifier: Apache-2.0
decant_room(workloads CONVERSION
    SOURCES lock.c run_state.c stopped.c
    LINK decant_base decant_kube decant_runtime)
