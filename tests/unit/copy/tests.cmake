# SPDX-License-Identifier: Apache-2.0
decant_test(unit copy_options LINK decant_copy)
decant_test(unit copy_progress LINK decant_copy)
decant_test(unit copy_signals LINK decant_copy)
