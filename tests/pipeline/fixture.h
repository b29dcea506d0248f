// SPDX-License-Identifier: Apache-2.0
/* pipeline/fixture.h - one fill from start to end, on a loop of its own. */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "decant/fill.h"
#include "lib/http_server.h"
#include "net/loop.h"

struct t_fill {
    struct dc_loop *loop;
    struct dc_fill *fill;
    struct dc_fill_progress progress; /* the latest report, or the final one after the end */
    struct dc_err err;
    bool ended;
    unsigned told; /* number of progress() calls */
    /* The retry count when `durable` last fell; each fall counts as one retry. */
    uint32_t retries_at_fall;
};

/* Starts the fill on a new loop. */
void t_fill_start(struct t_fill *t, const struct dc_fill_spec *spec);
/* Starts the fill on another fill's loop. Wait for it with t_fill_turn(). */
int t_fill_start_on(struct t_fill *t, struct dc_loop *loop, const struct dc_fill_spec *spec,
                    struct dc_err *err);
/* Run the loop until the end, for 20 seconds at most. Frees the loop. */
void t_fill_wait(struct t_fill *t);
/* Starts the fill, waits for it, and asserts the kind of its result. */
void t_fill_run(struct t_fill *t, const struct dc_fill_spec *spec, enum dc_err_kind want);
/*
 * Starts and waits without asserting. Returns -1 and sets *err if the fill could not start.
 * Otherwise the result is in t->err.
 */
int t_fill_try(struct t_fill *t, const struct dc_fill_spec *spec, struct dc_err *err);
void t_fill_turn(struct t_fill *t, int ms);

/* A directory for one test, with an image to serve. */
#define T_PLACE_BYTES (3 * DC_MIB + 777)
struct t_place {
    char dir[64], path[96]; /* `path` is the target, which does not exist yet */
    char *image;            /* T_PLACE_BYTES, with holes         */
};
int t_place_open(void **state);
int t_place_close(void **state);
/*
 * Populates a file from a server with this script, using short retry delays. Then stops the
 * server.
 */
void t_place_fill(const struct t_place *p, const struct t_reply *script, size_t n,
                  enum dc_err_kind want, struct t_fill *t);
