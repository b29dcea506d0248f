# SPDX-License-Identifier: Apache-2.0
set(image ${PROJECT_SOURCE_DIR}/tests/lib/image.c)
decant_test(unit sinks SOURCES sink_fixture.c ${image} LINK decant_sink)
decant_test(unit sink_open SOURCES sink_fixture.c LINK decant_sink)
decant_test(unit target SOURCES sink_fixture.c ${image} LINK decant_sink)
# The test wraps these calls to simulate errors from the kernel.
target_link_options(test_sinks PRIVATE -Wl,--wrap=io_uring_submit -Wl,--wrap=fallocate
    -Wl,--wrap=pwrite)
target_link_options(test_sink_open PRIVATE -Wl,--wrap=io_uring_queue_init
    -Wl,--wrap=io_uring_register_buffers -Wl,--wrap=io_uring_submit -Wl,--wrap=pthread_create
    -Wl,--wrap=eventfd)
target_link_options(test_target PRIVATE -Wl,--wrap=open -Wl,--wrap=fcntl -Wl,--wrap=fallocate
    -Wl,--wrap=ftruncate -Wl,--wrap=fsync)
decant_test(unit content_checksum SOURCES ${image} LINK decant_sink)
decant_test(unit readback SOURCES sink_fixture.c ${image} LINK decant_sink)
target_link_options(test_readback PRIVATE -Wl,--wrap=pread -Wl,--wrap=lseek
    -Wl,--wrap=fdatasync -Wl,--wrap=posix_fadvise -Wl,--wrap=pthread_create)
decant_test(unit sink_shared SOURCES sink_fixture.c LINK decant_sink)
target_link_options(test_sink_shared PRIVATE -Wl,--wrap=io_uring_submit -Wl,--wrap=fallocate)
decant_test(unit target_copy SOURCES sink_fixture.c ${image} LINK decant_sink)
target_link_options(test_target_copy PRIVATE -Wl,--wrap=pread -Wl,--wrap=pwrite
    -Wl,--wrap=fallocate -Wl,--wrap=pthread_create)
decant_test(unit sink_ahead SOURCES sink_fixture.c LINK decant_sink)
target_link_options(test_sink_ahead PRIVATE -Wl,--wrap=dc_clock_ns)
