# SPDX-License-Identifier: Apache-2.0
decant_test(unit checkpoint LINK stages_of_tests decant_fill)
