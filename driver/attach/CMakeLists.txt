# SPDX-License-Identifier: Apache-2.0
decant_library(attach
    SOURCES attach.c csi_errors.c fs_journal.c paths.c plugin_discovery.c request.c
    LINK decant_rpc)
