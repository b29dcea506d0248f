# SPDX-License-Identifier: Apache-2.0
decant_test(unit compare SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_compare)
target_link_options(test_compare PRIVATE LINKER:--wrap=readdir)
