// SPDX-License-Identifier: Apache-2.0
/* pipeline/share_fixture.h - many fills of one image in one group, on one loop. */
#pragma once
#include "lib/image.h"
#include "pipeline/fixture.h"

enum { T_MEMBERS = 16 };

struct t_member {
    struct t_share *share;
    struct dc_fill *fill; /* NULL before the start and after the end */
    struct dc_fill_spec spec;
    char id[16], path[96], journal[96];
    struct t_device device; /* if its fd is -1, the target is the file at `path` */
    struct dc_fill_progress progress;
    struct dc_err err;
    bool started, ended;
};

struct t_share {
    struct dc_loop *loop;
    struct dc_fill_group *group;
    struct t_server *web;
    char url[128], dir[64];
    struct t_member member[T_MEMBERS];
};

/* The script is borrowed until the close. All targets are files; nothing is started. */
void t_share_open(struct t_share *s, const struct t_reply *script, size_t n);
void t_share_close(struct t_share *s);

/*
 * A reply with the whole body. The slow one sends 5 MiB/s, and holds the last MiB until
 * t_share_wait().
 */
struct t_reply t_share_reply(const void *body, size_t len);
struct t_reply t_share_slow(const void *body, size_t len);

/* Gives the member a loop device. Returns false if none is available. */
bool t_share_device(struct t_share *s, unsigned i, size_t bytes, unsigned block);
void t_share_start(struct t_share *s, unsigned i);
/* Starts the first n members, gap_ms apart. */
void t_share_start_all(struct t_share *s, unsigned n, int gap_ms);
void t_share_turn(struct t_share *s, int ms);
/* Runs the loop until the member has written this many bytes. */
void t_share_until(struct t_share *s, unsigned i, uint64_t written);
/* Releases what the server holds back, and waits up to 60 seconds for all fills to end. */
void t_share_wait(struct t_share *s);
/* Waits without releasing anything, so that cancelled fills all stop at the same byte. */
void t_share_wait_held(struct t_share *s);
/* Asserts that the member succeeded, and that its target contains the image. */
void t_share_check(const struct t_share *s, unsigned i, const char *image, size_t len);
void t_share_check_all(const struct t_share *s, unsigned n, const char *image, size_t len);
/* Asserts that the server sent the image only once. */
void t_share_sent_once(struct t_share *s, size_t len);
void t_share_failed(const struct t_share *s, unsigned i, enum dc_err_kind want);
