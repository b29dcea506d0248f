// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_written_ranges.h - which bytes of a streamed image have gone to the sink already.
 *
 * Where in the file is noted, as ranges of clusters: an image in order, which only its tables
 * interrupt, needs three bytes for each of these. Where to in the volume is only added up: the
 * tables tell it again, and the sums are the same unless a cluster has two places.
 *
 * Compressed clusters begin at any byte: their ranges are of bytes, in a list of their own.
 */
#pragma once
#include "format/qcow2.h"

struct qcow2_passed_mark {
    uint64_t cluster; /* behind the range before it */
    size_t at;        /* of the next one in text    */
};

struct qcow2_passed_list {
    unsigned bits;                  /* of a cluster; 0: bytes                                */
    uint8_t *text;                  /* of each range: clusters since the last, and in it     */
    size_t len, max;                /* bytes of it                                           */
    struct qcow2_passed_mark *mark; /* every so many ranges, to begin to look at            */
    size_t marks, marks_max, ranges;
    uint64_t noted;    /* the cluster behind the last range in text        */
    uint64_t from, to; /* bytes of the file: the range that may still grow */
};

struct qcow2_passed {
    struct qcow2_passed_list data, packed;
    uint64_t sum; /* of what has passed, less of what was found to have so */
};

int qcow2_passed_init(struct qcow2_passed *p, const struct dc_qcow2_header *h,
                      size_t memory_bytes, struct dc_err *err);
void qcow2_passed_done(struct qcow2_passed *p);
/* Room for one more? */
bool qcow2_passed_room(const struct qcow2_passed *p);
/* In order of host; all of a cluster, or as many pieces of it as it takes. */
void qcow2_passed_add(struct qcow2_passed *p, uint64_t host, uint64_t guest, uint64_t len);
/* A compressed cluster, whose bytes up to end are surely its own. */
void qcow2_passed_add_packed(struct qcow2_passed *p, uint64_t host, uint64_t end,
                             uint64_t guest);
/* No more is added. */
void qcow2_passed_end(struct qcow2_passed *p);
/* Take what has passed out of a map. False: no memory. */
bool qcow2_passed_skip(struct qcow2_passed *p, struct dc_image_map *map);
/* Whether a byte of the file from off on has passed. */
bool qcow2_passed_host(const struct qcow2_passed *p, uint64_t off, uint64_t len);
/* Once it is out of all maps: whether each cluster had one place in the volume. */
bool qcow2_passed_once(const struct qcow2_passed *p);
