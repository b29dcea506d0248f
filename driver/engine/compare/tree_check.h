// SPDX-License-Identifier: Apache-2.0
/*
 * compare/tree_check.h - reads restored files back from storage, and compares them with the
 * backup's table.
 *
 * The archive has been compared with the table before (compare/archive_check.h), so no
 * difference here is the backup's fault. Lost or changed data fails the check. Other
 * differences are only listed, since storage without ACLs, a restore without root and the
 * user's overrides all cause them.
 */
#pragma once
#include "archive/untar_sink.h"
#include "compare/differences.h"
#include "compare/table_copy.h"

struct dc_tree_check {
    const struct dc_table_copy *table; /* Valid, and lists files. */
    int root;                          /* Borrowed. The files must have been flushed. */
    struct dc_archive_overrides overrides;
    bool lacks_devices; /* Device nodes have been left out on purpose. */
    /* Optional. Whether a name in the root may exist without being part of the backup. */
    bool (*is_foreign)(const void *arg, const char *name);
    const void *arg;

    _Atomic uint64_t bytes; /* Progress, which any thread may read. */
    uint64_t entries;
    struct dc_differences differences; /* Those that do not fail the check. */
};

/*
 * Blocks, and needs about 3 MiB of memory. Fails with DC_DEVICE if data differs, and names the
 * files. An entry that its owner may not read is made readable for the time that it takes.
 */
int dc_tree_check_run(struct dc_tree_check *c, struct dc_err *err);
