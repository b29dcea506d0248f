# SPDX-License-Identifier: Apache-2.0
decant_test(unit cache_plan LINK decant_cache)
target_link_options(test_cache_plan PRIVATE -Wl,--wrap=strcmp)
decant_test(unit cache_decisions LINK decant_cache)
