# SPDX-License-Identifier: Apache-2.0
decant_room(copy
    SOURCES aws_settings.c copy.c display.c exit_codes.c inspect.c line.c object_source.c option_checks.c
        options.c progress.c push.c push_format.c push_options.c report.c shared_options.c signals.c source.c target.c
    LINK decant_fill decant_bucket decant_push)
