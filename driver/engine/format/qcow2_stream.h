// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_stream.h - reads a qcow2 image in one sequential pass, as needed for standard
 * input, a compressed file or a download with a checksum.
 *
 * A cluster whose table precedes it is delivered immediately. That covers nearly everything
 * that qemu-img convert writes, compressed or not. Other data waits in a temporary spill file
 * until the whole image has arrived.
 */
#pragma once
#include "format/qcow2.h"

/*
 * Implements `dc_image_format.stream`. `h` may have been parsed without knowing the file size.
 * Pulls also report errors in the tables.
 */
int qcow2_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_options *options, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);

/*
 * Predicts the upcoming clusters from the tables seen so far.
 *
 * As many of the nearest clusters as fit in memory are tracked. The tables are reread when
 * those have arrived, so memory use is bounded for any cluster order. The tables need not be
 * trusted: unpredicted data is spilled, and all tables are validated at the end.
 */

enum qcow2_expect_kind {
    QCOW2_EXPECT_L1,
    QCOW2_EXPECT_L2,
    QCOW2_EXPECT_DATA,
    /* One compressed cluster, whose `len` extends to the end of a sector. */
    QCOW2_EXPECT_PACKED,
};

struct qcow2_expected {
    enum qcow2_expect_kind kind;
    uint64_t host, len; /* File offset and length. */
    /* Disk offset or, for a part of the L1 table, the index of its first entry. */
    uint64_t guest;
};

struct qcow2_expect;

int qcow2_expect_new(const struct dc_qcow2_header *h, uint32_t block, size_t memory_bytes,
                     struct qcow2_expect **ret, struct dc_err *err);
void qcow2_expect_free(struct qcow2_expect *e); /* Accepts NULL. */
/* Reads back a file range that has already arrived. Unavailable bytes read as zeros. */
typedef void qcow2_expect_read(void *arg, uint64_t off, void *buf, size_t len);
/*
 * Returns true if the predictions for `pos` were dropped. Call qcow2_expect_reload() to reload
 * them from the tables.
 */
bool qcow2_expect_needs_reload(const struct qcow2_expect *e, uint64_t pos);
void qcow2_expect_reload(struct qcow2_expect *e, uint64_t pos, qcow2_expect_read *read,
                         void *arg);
/*
 * If an item is expected at `pos`, removes it and returns true. Otherwise sets `*ret_unknown`
 * to the distance to the next item. Items before `pos` are discarded.
 */
bool qcow2_expect_at(struct qcow2_expect *e, uint64_t pos, struct qcow2_expected *ret,
                     uint64_t *ret_unknown);
/* Returns the file offset of the next expected item at or after `pos`, or UINT64_MAX. */
uint64_t qcow2_expect_next(struct qcow2_expect *e, uint64_t pos);
/* Adds predictions from `bytes`, the content of an L2 table or of a part of the L1 table. */
void qcow2_expect_add_table(struct qcow2_expect *e, const struct qcow2_expected *piece,
                            const uint8_t *bytes);

/*
 * Tracks which clusters of a streamed image have already been delivered.
 *
 * File positions are stored as delta-encoded cluster ranges, which takes about three bytes per
 * table in a sequential image. Disk positions are only hashed and summed. The same sum is later
 * computed from the tables, and differs if a cluster is mapped twice.
 *
 * Compressed clusters can start at any byte, so they have a separate list of byte ranges.
 */

struct qcow2_written_mark {
    uint64_t cluster; /* End of the preceding range, in clusters. */
    size_t at;        /* Offset of the next range in `encoded`. */
};

struct qcow2_written_list {
    unsigned bits; /* log2 of the unit: the cluster size, or 0 for bytes. */
    /* Two varints per range: the gap since the previous one, and the length. */
    uint8_t *encoded;
    size_t len, max;                 /* Size and capacity of `encoded`. */
    struct qcow2_written_mark *mark; /* Sparse index into `encoded`, for binary search. */
    size_t marks, marks_max, ranges;
    uint64_t encoded_end; /* End of the last encoded range, in clusters. */
    uint64_t from, to;    /* Pending byte range that may still grow. */
};

struct qcow2_written {
    struct qcow2_written_list data, packed;
    uint64_t sum; /* Hash sum of the delivered clusters, minus those matched in the tables. */
};

int qcow2_written_init(struct qcow2_written *p, const struct dc_qcow2_header *h,
                       size_t memory_bytes, struct dc_err *err);
void qcow2_written_done(struct qcow2_written *p);
/* Returns true if another range can be recorded. */
bool qcow2_written_has_room(const struct qcow2_written *p);
/* Records delivered data. Call in file order. A cluster may be added in several parts. */
void qcow2_written_add(struct qcow2_written *p, uint64_t host, uint64_t guest, uint64_t len);
/*
 * Records a delivered compressed cluster. [host, end) must not be shared with another cluster.
 */
void qcow2_written_add_packed(struct qcow2_written *p, uint64_t host, uint64_t end,
                              uint64_t guest);
/* Finalizes the lists after the last addition. */
void qcow2_written_end(struct qcow2_written *p);
/* Removes the delivered clusters from a map. Returns false if out of memory. */
bool qcow2_written_skip(struct qcow2_written *p, struct dc_image_map *map);
/* Returns true if any byte of the file range has been delivered. */
bool qcow2_written_overlaps(const struct qcow2_written *p, uint64_t off, uint64_t len);
/*
 * Returns true if each delivered cluster is mapped exactly once. Call after
 * qcow2_written_skip() has processed all maps.
 */
bool qcow2_written_matches_tables(const struct qcow2_written *p);
