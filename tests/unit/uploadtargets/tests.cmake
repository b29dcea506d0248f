# SPDX-License-Identifier: Apache-2.0
decant_test(unit uploadtargets_plan LINK decant_uploadtargets)
