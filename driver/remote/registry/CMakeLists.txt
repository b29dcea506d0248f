# SPDX-License-Identifier: Apache-2.0
decant_library(registry CONVERSION
    SOURCES auth_challenge.c client.c disk_name.c docker_config.c manifest.c reference.c
    LINK decant_net)
