// SPDX-License-Identifier: Apache-2.0
/*
 * archive/list_entries.h - lists a local tar or zip archive, to find out how much space it
 * needs.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* Called for each entry of the archive. Returns false to stop the listing. */
typedef bool dc_archive_visit_fn(void *arg, const char *path, uint64_t size);

/* Call visit for each entry. A compressed tar is read completely. Moves the offset of fd. */
int dc_archive_list_entries(int fd, dc_archive_visit_fn *visit, void *arg, struct dc_err *err);
