# SPDX-License-Identifier: Apache-2.0
# A build of the driver in which mortal.c intercepts each system call that changes something, and can kill it there.
add_executable(mortal-csi ${PROJECT_SOURCE_DIR}/driver/csi/main.c mortal.c)
target_link_libraries(mortal-csi PRIVATE decant_csi)
set_target_properties(mortal-csi PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(call mkdir mkdirat rmdir unlink unlinkat renameat write fsync ftruncate flock umount2 open_tree
        waitpid mount move_mount mount_setattr posix_spawnp ioctl openat open)
    target_link_options(mortal-csi PRIVATE -Wl,--wrap=${call})
endforeach()

driver_test(driver_mortal)
add_dependencies(test_driver_mortal mortal-csi)
set_property(TEST csi/driver_mortal APPEND PROPERTY ENVIRONMENT "MORTAL_CSI=$<TARGET_FILE:mortal-csi>")
set_tests_properties(csi/driver_mortal PROPERTIES TIMEOUT 900 COST 100) # It takes longest, so start it first.
