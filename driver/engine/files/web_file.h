// SPDX-License-Identifier: Apache-2.0
/*
 * files/web_file.h - a single file on a web server, named after the last part of its URL.
 *
 * The headers of one plain GET describe the file, and the download continues that response. The
 * file has the same version record as a disk at that URL.
 */
#pragma once
#include "files/lister.h"

int web_file_open(const struct lister_access *access, struct file_list *list,
                  struct lister **ret, struct dc_err *err);

/* --- Valid once the list is complete --- */

/* Returns the validator that a later request can insist on, or "". */
const char *web_file_get_validator(struct lister *l);
/* Returns `dc_source.version`. */
const char *web_file_get_content_id(struct lister *l);
/* Returns a hash of what must stay the same for a download to resume. */
const char *web_file_get_identity(struct lister *l);
bool web_file_can_resume(struct lister *l);
/* Returns true if the list alone, which has only one validator, identifies the version. */
bool web_file_is_identified_by_list(struct lister *l);
/* See dc_download_may_be_mixed(). */
bool web_file_may_be_mixed(struct lister *l, const struct dc_err *err);
