# SPDX-License-Identifier: Apache-2.0
decant_library(decode CONVERSION
    SOURCES tar_reader.c block_decoder.c bzip2.c decode.c deflate64.c gzip.c input_queue.c xz.c zstd.c zstd_parallel.c
        bzip2_block.c bzip2_parallel.c bzip2_scanner.c
        read_ahead.c zero_frame.c zlib_checks.c
    LINK decant_net PkgConfig::ISAL PkgConfig::ZLIB PkgConfig::ZSTD PkgConfig::LZMA BZip2::BZip2)
