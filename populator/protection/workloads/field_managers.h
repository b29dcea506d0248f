// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/field_managers.h - gives up the fields that Decant has written in a user's object.
 *
 * The API server makes the writer of a field its manager, whatever managedFields the request
 * contains. A server-side apply that changes such a field then fails with a conflict. Only a
 * further write, which changes nothing but managedFields, removes the manager again.
 */
#pragma once
#include "workloads/stop.h"

/* How often an operation tries this before it ends. A policy may reject the write for good. */
#define DC_FIELD_RELEASES_MAX 3

/*
 * Adds a request that removes Decant from the managedFields of `object`, if it manages part of
 * the spec. `object` must come from a request that keeps them; see kube/parse_object.h.
 * `previous` is NULL, or an array of entries to put back.
 */
void dc_release_fields(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                       const json_t *previous);
/* Calls dc_release_fields() for each workload of an operation. */
void dc_stop_release_fields(const struct dc_stop *stop, struct dc_outcome *out);
