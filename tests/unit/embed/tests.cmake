# SPDX-License-Identifier: Apache-2.0
decant_test(unit version LINK decant_embed)
