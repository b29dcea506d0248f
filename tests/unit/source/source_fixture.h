// SPDX-License-Identifier: Apache-2.0
/* unit/source/source_fixture.h - a source on a loop, and a consumer that pulls from it. */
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

    char *borrowed[T_BUFFERS]; /* the consumer's buffers; NULL while the source keeps one */
    char *all[T_BUFFERS];      /* all buffers, in their original order */
    size_t cap;                /* size of each buffer, T_CAP by default */
    bool keep;

    char *out; /* the received data, at its offset */
    size_t out_cap;
    uint64_t last_off, last_len;          /* the latest span */
    uint64_t bytes, zeros, spans, shorts; /* shorts: spans of less than the cap */
};

void t_pull_init(struct t_pull *t, size_t out_cap);
void t_pull_open(struct t_pull *t);
void t_pull_wake(void *arg);             /* its waker */
void t_pull_take_back(struct t_pull *t); /* returns all buffers to the consumer */
/* Pulls once, and waits for wakeups as needed. After a span, its bytes are in t->out. */
enum dc_pull t_pull_one(struct t_pull *t);
/* Pulls to the end, and asserts the result. */
void t_pull_all(struct t_pull *t, enum dc_err_kind want);
/* Seek; asserts that it works. Counters start anew. */
void t_pull_seek(struct t_pull *t, uint64_t off, uint64_t len);
void t_pull_close(struct t_pull *t); /* frees all, also after a failure */
