// SPDX-License-Identifier: Apache-2.0
/* exports/status.h - what people, their tools and decant-gateway read of a VolumeExport. Pure. */
#pragma once
#include "exports/volumes.h"

struct dc_ex_links {
    const char *url; /* of decant-gateway */
    const char *ns;  /* its namespace     */
    const char *ca;  /* PEM: who has signed its certificate; NULL: clients know it */
};

/*
 * The whole status, of all volumes; snapshot: the WorkloadSnapshot, if it was read; now: RFC 3339. NULL: out of memory.
 */
json_t *dc_ex_status_make(const struct dc_ex_state *all, unsigned n, const json_t *snapshot,
                          const struct dc_ex_links *links, const char *now);
/*
 * The field `exact` of an Import of a volume at this destination, or of its raw download (NULL); without the owners of a disk.img.
 * size: of the disk. NULL: out of memory.
 */
json_t *dc_ex_exact_make(const json_t *destination, bool is_tree, uint64_t size);
/* The Secret with a new token, which is deleted with the export. NULL: out of memory, or no randomness. */
json_t *dc_ex_secret_make(const struct dc_ex_observation *s);
