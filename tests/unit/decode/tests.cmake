# SPDX-License-Identifier: Apache-2.0
set(decode_pack ${PROJECT_SOURCE_DIR}/tests/lib/pack.c)
decant_test(unit decode SOURCES ${decode_pack}
    LINK stages_of_tests decant_decode decant_format decant_filter)
decant_test(unit decode_limits SOURCES ${decode_pack} LINK stages_of_tests decant_decode)
target_link_options(test_decode_limits PRIVATE -Wl,--wrap=lzma_stream_decoder_mt)
decant_test(unit decode_block SOURCES ${decode_pack} LINK stages_of_tests decant_decode)
decant_test(unit decode_kept
    SOURCES ${decode_pack} ${PROJECT_SOURCE_DIR}/tests/lib/puller.c
    LINK stages_of_tests decant_decode decant_format decant_filter)
decant_test(unit deflate64 SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/pack.c LINK stages_of_tests decant_decode)
decant_test(unit bzip2_parallel LINK stages_of_tests decant_decode)
decant_test(unit zstd_parallel LINK stages_of_tests decant_decode)
decant_test(unit zero_frames SOURCES ${decode_pack} LINK stages_of_tests decant_decode decant_format)
