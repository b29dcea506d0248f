# SPDX-License-Identifier: Apache-2.0
decant_room(copy
    SOURCES aws_settings.c settings_file.c copy.c exit_codes.c files.c option_checks.c
        options.c progress.c push.c registry_login.c report.c signals.c source.c target.c web_identity.c
    LINK decant_confine decant_fill decant_bucket decant_push)
