# SPDX-License-Identifier: Apache-2.0
decant_test(unit outdated LINK decant_catalogue)
