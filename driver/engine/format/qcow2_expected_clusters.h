// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_expected_clusters.h - what tables that have passed tell about bytes of the file still to come.
 *
 * It remembers what comes next, as far as its memory goes, and looks at the tables again when that
 * has come: clusters in any order cost no more memory. It need not be told the truth: what it does
 * not name is put aside, and the tables are read again, and checked, once all has come.
 */
#pragma once
#include "format/qcow2.h"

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
