# SPDX-License-Identifier: Apache-2.0
decant_library(copy
    SOURCES aws_settings.c copy.c disk_file.c exit_codes.c files.c option_checks.c
        options.c progress.c registry_credentials.c report.c settings_file.c
        signals.c source.c target.c web_identity.c
    LINK decant_sandbox decant_fill decant_bucket)
decant_feature(PROTECTION decant_copy SOURCES push.c LINK decant_push)
