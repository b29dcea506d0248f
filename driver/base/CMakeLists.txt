# SPDX-License-Identifier: Apache-2.0
decant_room(base CONVERSION
    SOURCES backoff.c base64.c broker.c buf.c checksum_list.c child.c claim_size.c clock.c crc.c digest.c err.c fair.c file_system.c files.c help.c json.c log.c md5.c md5_lanes.c memory.c num.c opts.c
        pattern.c pem.c plain_text.c retention.c text.c text_list.c time_zone.c startup.c signed_token.c sink.c stage.c thread.c widen.c
    LINK PkgConfig::JANSSON PkgConfig::OPENSSL Threads::Threads)

# For programs: what they free is overwritten. Sanitizers have a free() of their own.
if(DECANT_SANITIZE)
    add_library(wipe_on_free INTERFACE)
else()
    add_library(wipe_on_free OBJECT secure_free.c)
    target_include_directories(wipe_on_free PRIVATE ${PROJECT_SOURCE_DIR}/driver ${PROJECT_SOURCE_DIR}/include)
endif()
