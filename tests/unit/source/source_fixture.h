// SPDX-License-Identifier: Apache-2.0
/* unit/source/source_fixture.h - a source on a loop, and somebody who pulls. */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/loop.h"
#include "source/source.h"

enum { T_BUFFERS = 6, T_CAP = 40000 };

struct t_pull {
    struct dc_loop *loop;
    struct dc_source *src;
    struct dc_source_options options; /* change before t_pull_open() */
    struct dc_source_spec spec;
    struct dc_err err;
    unsigned wakes;
    int empty; /* a descriptor that reads as nothing */

    char *borrowed[T_BUFFERS]; /* those that are the puller's now; NULL: kept by the source */
    char *all[T_BUFFERS];      /* as they were made */
    size_t cap;                /* of each; T_CAP unless changed */
    bool keep;

    char *out; /* what has come, at its offset */
    size_t out_cap;
    uint64_t bytes, zeros, spans, shorts; /* shorts: spans of less than the cap */
};

void t_pull_init(struct t_pull *t, size_t out_cap);
void t_pull_open(struct t_pull *t);
void t_pull_wake(void *arg);             /* its waker */
void t_pull_take_back(struct t_pull *t); /* all buffers are the puller's again */
/* Once, waiting for wakes in between. SPAN: the bytes are in t->out. */
enum dc_pull t_pull_one(struct t_pull *t);
/* To the end; asserts how it ends. */
void t_pull_all(struct t_pull *t, enum dc_err_kind want);
/* Seek; asserts that it works. Counters start anew. */
void t_pull_seek(struct t_pull *t, uint64_t off, uint64_t len);
void t_pull_close(struct t_pull *t); /* frees all, also after a failure */
