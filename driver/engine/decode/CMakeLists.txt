# SPDX-License-Identifier: Apache-2.0
# ISA-L is three times as fast as zlib, which is the fallback.
if(ISAL_FOUND)
    set(isal_source gzip_isal.c)
    set(isal_library PkgConfig::ISAL)
endif()
decant_library(decode CONVERSION
    SOURCES tar_reader.c block_decoder.c bzip2.c decode.c deflate64.c gzip_zlib.c input_queue.c xz.c zstd.c zstd_parallel.c
        bzip2_block.c bzip2_parallel.c bzip2_scanner.c
        read_ahead.c ${isal_source}
    LINK decant_net PkgConfig::ZLIB PkgConfig::ZSTD PkgConfig::LZMA BZip2::BZip2 ${isal_library})
if(ISAL_FOUND)
    target_compile_definitions(decant_decode PUBLIC DECANT_ISAL)
endif()
