# SPDX-License-Identifier: Apache-2.0
decant_test(unit exported_file LINK decant_export
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
