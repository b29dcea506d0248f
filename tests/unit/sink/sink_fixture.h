// SPDX-License-Identifier: Apache-2.0
/* unit/sink/sink_fixture.h - a file with a sink on it, and what tests of sinks do all the time. */
#pragma once
#include "sink/sinks.h"

enum { BLOCK = 4096, SLOT = 65536, PLACE_SLOTS = 16 };

struct place {
    char path[64];
    struct dc_target target;
    struct dc_sink *sink;
};

/* A new file that may have PLACE_SLOTS slots; reads_zero false: full of 0xa5. No sink yet. */
void place_file(struct place *p, bool reads_zero);
/* The same, and a sink of four buffers. */
void place_open(struct place *p, enum dc_engine engine, bool reads_zero);
void place_close(struct place *p);

/* Skips the test if this machine does not permit the engine. */
void require_engine(enum dc_engine engine);

/* Submit, and reap until nothing is in flight; the first failure. */
struct dc_err settle(struct dc_sink *k);
/* DATA, all of it 'd', or ZERO. */
void put(struct dc_sink *k, enum dc_span_kind kind, uint64_t off, uint64_t len);
/* Sync to its end. */
enum dc_sync sync_wait(struct dc_sink *k, struct dc_err *err);
void flush(struct dc_sink *k);
/* The file holds len bytes want at off. */
void check(const struct place *p, uint64_t off, uint64_t len, char want);
