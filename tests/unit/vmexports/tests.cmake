# SPDX-License-Identifier: Apache-2.0
decant_test(unit vmexports_plan LINK decant_vmexports)
