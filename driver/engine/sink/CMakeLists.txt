# SPDX-License-Identifier: Apache-2.0
decant_library(sink CONVERSION
    SOURCES added_space.c content_checksum.c target.c io_request.c sinks.c pwrite_threads.c
        loop_devices.c readback.c target_copy.c uring.c write_buffers.c
    LINK decant_base decant_net PkgConfig::URING)
# content_checksum.c inlines xxHash, so only the header is needed.
target_include_directories(decant_sink SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
