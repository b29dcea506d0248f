# SPDX-License-Identifier: Apache-2.0
decant_test(unit written_map LINK decant_fill)
decant_test(unit fill_journal LINK decant_fill)
decant_test(unit catchup_map LINK decant_fill)
decant_test(unit checkpoint LINK stages_of_tests decant_fill)
