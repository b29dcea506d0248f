# SPDX-License-Identifier: Apache-2.0
decant_test(unit location_struct_fields LINK decant_location)
