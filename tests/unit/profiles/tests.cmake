# SPDX-License-Identifier: Apache-2.0
foreach(module profiles_config profiles_drivers profiles_profile profiles_traits profiles_view_protection)
    decant_test(unit ${module} LINK decant_profiles)
endforeach()
