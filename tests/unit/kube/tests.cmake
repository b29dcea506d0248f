# SPDX-License-Identifier: Apache-2.0
set(KUBE_SERVER ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
    ${PROJECT_SOURCE_DIR}/tests/unit/kube/kube_fixture.c)
decant_test(unit kube_client SOURCES ${KUBE_SERVER} LINK decant_kube)
decant_test(unit kube_event SOURCES ${KUBE_SERVER} LINK decant_kube)
decant_test(unit kube_pod_exec SOURCES ${KUBE_SERVER} LINK decant_kube)
decant_test(unit kube_lease SOURCES ${KUBE_SERVER} LINK decant_kube)
decant_test(unit kube_credential_refresh SOURCES ${KUBE_SERVER} LINK decant_kube)
decant_test(unit kube_transport SOURCES ${KUBE_SERVER} LINK decant_kube)
target_link_options(test_kube_transport PRIVATE -Wl,--wrap=dc_http_start)
decant_test(unit kube_watch SOURCES ${KUBE_SERVER} LINK decant_kube)
target_link_options(test_kube_watch PRIVATE -Wl,--wrap=dc_clock_ns -Wl,--wrap=dc_http_start)
