# SPDX-License-Identifier: Apache-2.0
decant_test(unit archive_deferred_dir_meta SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_archive)
decant_test(unit archive_mounted_data SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_archive)
decant_test(unit archive_large_trees SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_export)
foreach(call dc_file_create_spill dc_file_write_at fdopendir pax_header_write sorter_add spool_append spool_in_spill_dir)
    target_link_options(test_archive_large_trees PRIVATE -Wl,--wrap=${call})
endforeach()
foreach(module archive archive_faults archive_gnu archive_entry_metadata archive_pack archive_refused archive_sink archive_sparse)
    decant_test(unit ${module}
        SOURCES archive_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/tar.c
        LINK decant_archive)
endforeach()
# The tests wrap these calls to simulate a kernel without openat2(2), and a disk that cannot be flushed.
target_link_options(test_archive PRIVATE -Wl,--wrap=syscall -Wl,--wrap=syncfs)
target_link_options(test_archive_entry_metadata PRIVATE -Wl,--wrap=fchownat -Wl,--wrap=fsetxattr -Wl,--wrap=fstatvfs -Wl,--wrap=syncfs)
target_link_libraries(test_archive_pack PRIVATE decant_export)
target_link_options(test_archive_pack PRIVATE -Wl,--wrap=syncfs -Wl,--wrap=flistxattr -Wl,--wrap=fgetxattr -Wl,--wrap=pax_header_write -Wl,--wrap=sparse_map_find)
target_link_options(test_archive_sink PRIVATE -Wl,--wrap=syncfs)
foreach(call calloc fchmod fchmodat fchownat fsetxattr fstatat fstatvfs ftruncate futimens linkat malloc
        mkdirat mknodat openat pthread_create pwrite realloc symlinkat syncfs unlinkat utimensat)
    target_link_options(test_archive_faults PRIVATE -Wl,--wrap=${call})
endforeach()
decant_test(unit archive_sparse_map LINK decant_archive)
target_link_options(test_archive_sparse_map PRIVATE -Wl,--wrap=lseek)
decant_test(unit archive_read_ahead SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_archive)
target_link_options(test_archive_read_ahead PRIVATE -Wl,--wrap=dc_clock_ns -Wl,--wrap=getdents64 -Wl,--wrap=preadv2
    -Wl,--wrap=openat -Wl,--wrap=posix_fadvise -Wl,--wrap=syscall)
decant_test(unit spool_node_disk LINK decant_archive)
target_link_options(test_spool_node_disk PRIVATE -Wl,--wrap=fstatfs) # Pretends that the disk is nearly full.
