// SPDX-License-Identifier: Apache-2.0
/*
 * location/spec_fields.c - lists every member of the source and fill specs. A missing row is a
 * compile error.
 */
#include "location/spec_fields.h"

#include <stddef.h>
#include <stdint.h>

#include "base/system/memory.h"
#include "decant/fill.h"

#define SOURCE_FIELDS(X)          \
    X(kind, CONTENT)              \
    X(url, CONTENT)               \
    X(fd, CONTENT)                \
    X(blank_bytes, CONTENT)       \
    X(inlet, CONTENT)             \
    X(user, ACCESS)               \
    X(password, ACCESS)           \
    X(headers, ACCESS)            \
    X(ca_pem, ACCESS)             \
    X(insecure, ACCESS)           \
    X(bytes_per_s, ACCESS)        \
    X(allow, ACCESS)              \
    X(deny, ACCESS)               \
    X(disk, CONTENT)              \
    X(compression, CONTENT)       \
    X(http_proxy, ACCESS)         \
    X(https_proxy, ACCESS)        \
    X(no_proxy, ACCESS)           \
    X(proxy_ca_pem, ACCESS)       \
    X(key, ACCESS)                \
    X(include, CONTENT)           \
    X(exclude, CONTENT)           \
    X(endpoint, CONTENT)          \
    X(layout, CONTENT)            \
    X(login, ACCESS)              \
    X(probe_bytes, OWN)           \
    X(memory, OWN)                \
    X(service_namespace, CONTENT) \
    X(single_request, ACCESS)     \
    X(stall_timeout_s, ACCESS)

/* The members of struct dc_fill_spec that follow `id` and `source`. */
#define FILL_FIELDS(X)       \
    X(target, OWN)           \
    X(target_path, OWN)      \
    X(file_bytes, OWN)       \
    X(max_bytes, OWN)        \
    X(checksum, CONTENT)     \
    X(validator, CONTENT)    \
    X(format, CONTENT)       \
    X(memory_bytes, OWN)     \
    X(engine, OWN)           \
    X(connections, OWN)      \
    X(journal_path, OWN)     \
    X(journal_target, OWN)   \
    X(spill_dir, OWN)        \
    X(spill_bytes, OWN)      \
    X(verify, CONTENT)       \
    X(preallocate, OWN)      \
    X(keep_tail, OWN)        \
    X(device_nodes, OWN)     \
    X(fast_unpack, OWN)      \
    X(retry_max_ms, OWN)     \
    X(group, OWN)            \
    X(owner, OWN)            \
    X(file_mode, OWN)        \
    X(directory_mode, OWN)   \
    X(reads_as_zeros, OWN)   \
    X(sums_content, CONTENT) \
    X(volume_bytes, OWN)     \
    X(zero_limit, OWN)       \
    X(in_place, OWN)

/*
 * Initialise the struct with one zero per row, so that a missing row fails to compile. A sizeof
 * check would miss a member that fits into padding.
 */
#pragma GCC diagnostic error "-Wmissing-field-initializers"
#define ZERO(member, role) 0,
__attribute__((unused)) static const struct dc_fill_spec has_all_rows = {
    NULL, {SOURCE_FIELDS(ZERO)}, FILL_FIELDS(ZERO)};

/* Maps a member's C type to enum dc_field_type. An unlisted type fails to compile. */
/* clang-format off */
#define TYPE_OF(member) _Generic((member),         \
    const char *: DC_FIELD_TEXT,                   \
    const char *const *: DC_FIELD_LIST,            \
    struct dc_fed_source *: DC_FIELD_HANDLE,      \
    struct dc_temporary_login *: DC_FIELD_HANDLE,  \
    struct dc_memory_account *: DC_FIELD_HANDLE,   \
    struct dc_fill_group *: DC_FIELD_HANDLE,       \
    bool: DC_FIELD_VALUE,                          \
    int: DC_FIELD_VALUE,                           \
    unsigned: DC_FIELD_VALUE,                      \
    uint64_t: DC_FIELD_VALUE)
/* clang-format on */

#define ROW(of, member, role)                                                            \
    {#member, offsetof(struct of, member), sizeof(__typeof__(((struct of *)0)->member)), \
     TYPE_OF(((struct of *)0)->member), DC_FIELD_##role},
#define SOURCE_ROW(member, role)      ROW(dc_source_spec, member, role)
#define FILL_ROW(member, role)        ROW(dc_fill_spec, member, role)
#define FILL_SOURCE_ROW(member, role) FILL_ROW(source.member, role)

const struct dc_spec_field dc_source_fields[] = {SOURCE_FIELDS(SOURCE_ROW){0}};
const struct dc_spec_field dc_fill_fields[] = {FILL_ROW(id, OWN) SOURCE_FIELDS(FILL_SOURCE_ROW)
                                                   FILL_FIELDS(FILL_ROW){0}};

int dc_source_copy_make(const struct dc_source_spec *from, struct dc_source_copy *ret,
                        struct dc_err *err)
{
    struct dc_source_copy copy = {.spec = *from};

    if (dc_fields_deep_copy(dc_source_fields, &copy.spec, &copy.packed, err) != 0)
        return -1;
    *ret = copy;
    return 0;
}

void dc_source_copy_done(struct dc_source_copy *copy)
{
    dc_packed_done(&copy->packed);
    *copy = (struct dc_source_copy){0};
}

bool dc_source_is_same(const struct dc_source_spec *a, const struct dc_source_spec *b)
{
    return dc_fields_same(dc_source_fields, DC_FIELDS_SHARED, a, b);
}
