# SPDX-License-Identifier: Apache-2.0
decant_sim(frame LINK decant_runtime)
decant_sim(profiles LINK decant_profiles decant_uploadtargets)
decant_sim(installations LINK decant_datasources)
