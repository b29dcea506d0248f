# SPDX-License-Identifier: Apache-2.0
decant_room(confine
    SOURCES authorities.c confine.c directory.c inlet.c job.c messages.c network.c process.c requests.c seal.c spare.c supervisor.c syscalls.c task.c tree.c
    LINK decant_export decant_fill)

# For programs only: it replaces two functions of the C library.
add_library(confined_child OBJECT child.c child_broker.c child_task.c child_tree.c)
target_link_libraries(confined_child PRIVATE decant_confine)
