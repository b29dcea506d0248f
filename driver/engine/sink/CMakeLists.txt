# SPDX-License-Identifier: Apache-2.0
decant_library(sink CONVERSION
    SOURCES added_space.c content_checksum.c target.c io_request.c sinks.c pwrite_threads.c
        readback.c target_copy.c uring.c write_buffers.c
    LINK decant_base decant_net PkgConfig::URING)
# Only its header: content_checksum.c compiles it in.
target_include_directories(decant_sink SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
