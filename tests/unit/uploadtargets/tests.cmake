# SPDX-License-Identifier: Apache-2.0
decant_test(unit uploadtargets_plan SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c LINK decant_uploadtargets)
