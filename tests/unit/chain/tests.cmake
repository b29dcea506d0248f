# SPDX-License-Identifier: Apache-2.0
decant_test(unit chain_table LINK decant_chain PkgConfig::ZSTD)
