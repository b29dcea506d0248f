# SPDX-License-Identifier: Apache-2.0
decant_test(unit chain_index LINK decant_chain)
decant_test(unit chain_losses LINK decant_chain)
decant_test(unit chain_names LINK decant_chain)
decant_test(unit chain_table LINK decant_chain PkgConfig::ZSTD)
