# SPDX-License-Identifier: Apache-2.0
set(filter_puller ${PROJECT_SOURCE_DIR}/tests/lib/puller.c)
decant_test(unit filters SOURCES ${filter_puller} LINK stages_of_tests decant_filter decant_format)
decant_test(unit filter_digest SOURCES ${filter_puller}
    LINK stages_of_tests decant_filter decant_format)
decant_test(unit digest_thread LINK stages_of_tests decant_filter)
target_link_options(test_digest_thread PRIVATE -Wl,--wrap=pthread_create) # Makes thread creation fail.
