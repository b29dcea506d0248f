// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_stream.h - a qcow2 image that comes once and in the order of its file: standard
 * input, a compressed image, a download that is digested.
 *
 * Clusters that a table has named before they come pass on at once, which is nearly all of what
 * qemu-img convert writes, compressed or not. The rest waits in a spill file until all has come.
 */
#pragma once
#include "format/qcow2.h"

/*
 * As a format's `stream`: h with an unknown length, and failures of the maps besides.
 */
int qcow2_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_options *options, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);

/*
 * What tables that have passed tell about bytes of the file still to come.
 *
 * It remembers what comes next, as far as its memory goes, and looks at the tables again when that
 * has come: clusters in any order cost no more memory. It need not be told the truth: what it does
 * not name is put aside, and the tables are read again, and checked, once all has come.
 */

enum qcow2_expect_kind {
    QCOW2_EXPECT_L1,
    QCOW2_EXPECT_L2,
    QCOW2_EXPECT_DATA,
    QCOW2_EXPECT_PACKED, /* one compressed cluster; len is to the end of a sector */
};

struct qcow2_expected {
    enum qcow2_expect_kind kind;
    uint64_t host, len; /* bytes of the file                                    */
    uint64_t guest;     /* of the volume; L1: index of its first entry           */
};

struct qcow2_expect;

int qcow2_expect_new(const struct dc_qcow2_header *h, uint32_t block, size_t memory_bytes,
                     struct qcow2_expect **ret, struct dc_err *err);
void qcow2_expect_free(struct qcow2_expect *e); /* NULL is allowed */
/* len bytes of the file, of which all have come, into buf; what is not to be had is zeros. */
typedef void qcow2_expect_read(void *arg, uint64_t off, void *buf, size_t len);
/* What is at pos has been forgotten, or something before it: look at the tables again. */
bool qcow2_expect_lacks(const struct qcow2_expect *e, uint64_t pos);
void qcow2_expect_again(struct qcow2_expect *e, uint64_t pos, qcow2_expect_read *read,
                        void *arg);
/*
 * What stands at pos: true and it is forgotten. False: nothing known, for so many bytes. What lies
 * before pos has been missed.
 */
bool qcow2_expect_at(struct qcow2_expect *e, uint64_t pos, struct qcow2_expected *ret,
                     uint64_t *ret_unknown);
/* Where the next thing begins that is known of, at pos or behind it; UINT64_MAX: none is. */
uint64_t qcow2_expect_next(struct qcow2_expect *e, uint64_t pos);
/* The bytes of an L1 or L2 piece. */
void qcow2_expect_learn(struct qcow2_expect *e, const struct qcow2_expected *piece,
                        const uint8_t *bytes);

/*
 * Which bytes of a streamed image have gone to the sink already.
 *
 * Where in the file is noted, as ranges of clusters: an image in order, which only its tables
 * interrupt, needs three bytes for each of these. Where to in the volume is only added up: the
 * tables tell it again, and the sums are the same unless a cluster has two places.
 *
 * Compressed clusters begin at any byte: their ranges are of bytes, in a list of their own.
 */

struct qcow2_written_mark {
    uint64_t cluster; /* behind the range before it */
    size_t at;        /* of the next one in text    */
};

struct qcow2_written_list {
    unsigned bits;                   /* of a cluster; 0: bytes                                */
    uint8_t *text;                   /* of each range: clusters since the last, and in it     */
    size_t len, max;                 /* bytes of it                                           */
    struct qcow2_written_mark *mark; /* every so many ranges, to begin to look at            */
    size_t marks, marks_max, ranges;
    uint64_t noted;    /* the cluster behind the last range in text        */
    uint64_t from, to; /* bytes of the file: the range that may still grow */
};

struct qcow2_written {
    struct qcow2_written_list data, packed;
    uint64_t sum; /* of what has passed, less of what was found to have so */
};

int qcow2_written_init(struct qcow2_written *p, const struct dc_qcow2_header *h,
                       size_t memory_bytes, struct dc_err *err);
void qcow2_written_done(struct qcow2_written *p);
/* Room for one more? */
bool qcow2_written_room(const struct qcow2_written *p);
/* In order of host; all of a cluster, or as many pieces of it as it takes. */
void qcow2_written_add(struct qcow2_written *p, uint64_t host, uint64_t guest, uint64_t len);
/* A compressed cluster, whose bytes up to end are surely its own. */
void qcow2_written_add_packed(struct qcow2_written *p, uint64_t host, uint64_t end,
                              uint64_t guest);
/* No more is added. */
void qcow2_written_end(struct qcow2_written *p);
/* Take what has passed out of a map. False: no memory. */
bool qcow2_written_skip(struct qcow2_written *p, struct dc_image_map *map);
/* Whether a byte of the file from off on has passed. */
bool qcow2_written_host(const struct qcow2_written *p, uint64_t off, uint64_t len);
/* Once it is out of all maps: whether each cluster had one place in the volume. */
bool qcow2_written_once(const struct qcow2_written *p);
