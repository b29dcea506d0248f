// SPDX-License-Identifier: Apache-2.0
/*
 * node/backup/backups.h - handlers for the RPCs that work on all backups at one URL.
 * bucket_objects.c dispatches to them.
 */
#pragma once

#include "base/text/json.h"
#include "catalogue/retention_decision.h"
#include "push/object.h"

/* sync_backups.c */
int dc_serve_sync_backups(struct dc_push_object *o, const void *request, void *reply,
                          struct dc_err *err);

/* backups.c */
int dc_serve_find_backup(struct dc_push_object *o, const void *request, void *reply,
                         struct dc_err *err);

/*
 * Copies a JSON array of strings to a repeated protobuf field. DC_NAMES_OF() wraps such a field
 * as a struct dc_names.
 */
int dc_names_to_field(const json_t *names, size_t *n, char ***ret, struct dc_err *err);
#define DC_NAMES_OF(message, field) \
    ((struct dc_names){(const char *const *)(message)->field, (message)->n_##field})
