# SPDX-License-Identifier: Apache-2.0
decant_room(confine
    SOURCES authorities.c confine.c directory.c inlet.c job.c messages.c network.c process.c requests.c seal.c spare.c supervisor.c syscalls.c tree.c
    LINK decant_export decant_fill)

# For programs only: it replaces two functions of the C library.
add_library(confined_child OBJECT child.c child_broker.c child_tree.c)
target_link_libraries(confined_child PRIVATE decant_confine)

# decant-node and deploy/image/build find it here.
decant_program(decant-confined confine SOURCES main.c FOLDER lib/decant)
target_link_libraries(decant-confined PRIVATE confined_child)
set_target_properties(decant-confined PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant)
