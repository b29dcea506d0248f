// SPDX-License-Identifier: Apache-2.0
/*
 * observe/route_record.h - records on the temporary PVC how its volume is obtained and who
 * writes it (the route; see plan/route.h).
 *
 * The annotation's value is "SUPPLY/WRITER/STORAGE", for example "provisioned/agent/private".
 *
 * A copy through a reader pod adds "/reader" to the route of a worker pod, and DC_READER_VOLUME
 * to the name of the PV that it copies. After a rollback, version 0.6 ignores the first, and
 * finds no such PV, so it deletes the worker pod and starts over. It would take an unknown
 * writer for an agent, and write the volume twice.
 */
#pragma once
#include "observe/observation.h"

#define DC_ANNOTATION_ROUTE DC_PREFIX "route"
#define DC_READER_VOLUME    "reader:"

/*
 * Records the route in the annotations of a new temporary PVC. `waiting_node` is where an agent
 * waits for an upload instead of a worker pod, or NULL or "".
 */
void dc_route_write(json_t *annotations, struct dc_route route, const char *waiting_node);

/*
 * Reads the route of s->temporary_pvc. For a PVC of an older release, it is derived from other
 * annotations.
 */
struct dc_route dc_route_read(struct dc_view *view, const struct dc_observation *s);

/*
 * Returns whether a new volume of this StorageClass gets storage of its own or shares it with
 * other PVs, or DC_STORAGE_UNKNOWN if neither is certain.
 */
enum dc_storage dc_storage_of_class(struct dc_view *view, const json_t *class, bool is_block);
