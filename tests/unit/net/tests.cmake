# SPDX-License-Identifier: Apache-2.0
decant_test(unit http SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_net)
decant_test(unit retrying_call SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_net)
decant_test(unit http_limits SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_net)
decant_test(unit receive_threads SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_net)
