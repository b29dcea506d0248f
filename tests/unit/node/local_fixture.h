// SPDX-License-Identifier: Apache-2.0
/* local_fixture.h - an agent with one volume that is attached already, as in a worker pod, and a web server. */
#pragma once
#include "agent_fixture.h"
#include "lib/tar.h"

#define CAPACITY (8u << 20)

struct local {
    struct agent_fixture f;
    struct fill_request r;
    struct t_reply reply;
    struct t_server *web;
    char url[128], volume[96], file[160];
};

/* The server sends body. The agent is not started yet. */
void up(struct local *l, const void *body, size_t len);
void down(struct local *l);
/* Whether the volume has a name that matches this pattern of the shell. */
bool holds(const struct local *l, const char *pattern);
/* Returns a request without a CSI driver. */
struct fill_request *ask(struct local *l, const char *fill, int64_t generation, bool block);
struct fill_request *archive(struct fill_request *r);
void refused(struct local *l, struct fill_request *r, enum dc_err_kind kind,
             const char *because);
/* The caller frees its data. */
struct t_tar some_tar(void);
