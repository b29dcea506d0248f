# SPDX-License-Identifier: Apache-2.0
decant_room(workloads CONVERSION
    SOURCES blocking_pods.c lock.c run_state.c stopped.c workload.c
    LINK decant_base decant_kube decant_runtime)
