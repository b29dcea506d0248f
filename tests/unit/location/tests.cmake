# SPDX-License-Identifier: Apache-2.0
decant_test(unit location_fields LINK decant_location)
