# SPDX-License-Identifier: Apache-2.0
decant_library(base CONVERSION
    SOURCES err.c error_advice.c fair_share.c log.c num.c
        crypto/checksum_list.c crypto/crc.c crypto/digest.c crypto/extents_digest.c crypto/gmac.c
        crypto/md5.c crypto/md5_lanes.c crypto/pem.c crypto/signed_token.c
        program/complete.c program/help.c program/opts.c program/startup.c
        program/built_features.c
        system/credential_helper.c system/executable_path.c system/file_system.c system/files.c
        system/node_disk.c
        system/cgroup.c system/memory.c system/part_file.c system/sandbox_broker.c system/thread.c
        system/required_memory.c system/small_file.c system/spawn.c system/work_pool.c
        system/device_reader.c system/read_pool.c
        text/base64.c text/buf.c text/json.c text/normalize_text.c text/pasted_key.c text/text.c
        text/hex.c text/pax_records.c text/text_list.c text/uid_name.c
        time/backoff.c time/clock.c time/duration.c time/retention.c time/time_zone.c
        volume/claim_size.c volume/extents.c volume/permit.c volume/sink.c volume/stage.c
        volume/test_changes.c volume/test_pattern.c
    LINK PkgConfig::JANSSON PkgConfig::OPENSSL Threads::Threads)
decant_feature_table(program/built_features.c)

# Makes a program overwrite the memory that it frees. The sanitizers replace free() themselves.
if(DECANT_SANITIZE)
    add_library(wipe_on_free INTERFACE)
else()
    add_library(wipe_on_free OBJECT system/secure_free.c)
    target_include_directories(wipe_on_free PRIVATE ${PROJECT_SOURCE_DIR}/driver ${PROJECT_SOURCE_DIR}/include)
endif()
