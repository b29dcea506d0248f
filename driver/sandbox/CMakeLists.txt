# SPDX-License-Identifier: Apache-2.0
decant_library(sandbox
    SOURCES ca_bundle.c chroot.c drop_privileges.c features.c fed_source_proxy.c idle_child.c job.c messages.c
        network.c process.c requests.c sandbox.c seccomp_filter.c supervisor.c task.c tree_reader_proxy.c
    LINK decant_export decant_fill)

# Only programs link this, because it replaces two functions of the C library.
add_library(sandboxed_child OBJECT EXCLUDE_FROM_ALL child.c child_broker.c child_task.c child_tree.c)
target_link_libraries(sandboxed_child PRIVATE decant_sandbox)
