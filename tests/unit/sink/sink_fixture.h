// SPDX-License-Identifier: Apache-2.0
/* unit/sink/sink_fixture.h - a file with a sink, and helpers for tests of sinks. */
#pragma once
#include "sink/sinks.h"

enum { BLOCK = 4096, SLOT = 65536, PLACE_SLOTS = 16 };

struct place {
    char path[64];
    struct dc_target target;
    struct dc_sink *sink;
};

/*
 * Creates a file for PLACE_SLOTS slots, without a sink. Unless reads_zero is set, it is filled
 * with 0xa5.
 */
void place_file(struct place *p, bool reads_zero);
/* The same, and a sink of four buffers. */
void place_open(struct place *p, enum dc_engine engine, bool reads_zero);
void place_close(struct place *p);

/* Skips the test if this machine does not permit the engine. */
void require_engine(enum dc_engine engine);

/* Submits, and reaps until nothing is in flight. Returns the first failure. */
struct dc_err settle(struct dc_sink *k);
/* Puts a span of zeros, or of data that is all 'd'. */
void put(struct dc_sink *k, enum dc_span_kind kind, uint64_t off, uint64_t len);
/* Waits for the sync to finish. */
enum dc_sync sync_wait(struct dc_sink *k, struct dc_err *err);
void flush(struct dc_sink *k);
/* Asserts that `len` bytes at `off` all equal `want`. */
void check(const struct place *p, uint64_t off, uint64_t len, char want);
