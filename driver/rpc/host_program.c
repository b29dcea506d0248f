// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/host_program.c - detects whether the program that has loaded libdecant uses gRPC itself.
 *
 * A host usually sets up its logging first, then calls dc_init(), and only then creates a gRPC
 * server. gRPC cannot report such settings, so this file checks who links it.
 */
#include "rpc/host_program.h"

#include <grpc/grpc.h>
#include <link.h>

#include "base/text/text.h"

/* NOLINTBEGIN(performance-no-int-to-ptr): ELF stores addresses as integers. */

static const ElfW(Dyn) * find_dynamic_section(const struct dl_phdr_info *object)
{
    for (unsigned i = 0; i < object->dlpi_phnum; i++)
        if (object->dlpi_phdr[i].p_type == PT_DYNAMIC)
            return (const void *)(object->dlpi_addr + object->dlpi_phdr[i].p_vaddr);
    return NULL;
}

static const char *find_string_table(const ElfW(Dyn) * entry, uintptr_t base)
{
    while (entry->d_tag != DT_NULL && entry->d_tag != DT_STRTAB)
        entry++;
    /* The dynamic linker relocates this address only if the section is writable. */
    return (const char *)(entry->d_un.d_ptr + (entry->d_un.d_ptr < base ? base : 0));
}

/* NOLINTEND(performance-no-int-to-ptr) */

/* The dynamic section of the object that contains this code. A static program may have none. */
#pragma weak _DYNAMIC

static int is_other_user_of_grpc(struct dl_phdr_info *object, size_t size, void *arg)
{
    const ElfW(Dyn) *entry = find_dynamic_section(object);

    (void)size, (void)arg;
    if (!entry || entry == _DYNAMIC)
        return false;
    const char *strings = find_string_table(entry, object->dlpi_addr);
    for (; entry->d_tag != DT_NULL; entry++)
        if (entry->d_tag == DT_NEEDED &&
            dc_starts_with(strings + entry->d_un.d_val, "libgrpc.so"))
            return true;
    return false;
}

bool dc_rpc_host_uses_grpc(void)
{
    return grpc_is_initialized() || dl_iterate_phdr(is_other_user_of_grpc, NULL) != 0;
}
