// SPDX-License-Identifier: Apache-2.0
/* unit/archive/archive_fixture.h - unpack an archive from memory as a fill does it. */
#pragma once
#include "archive/untar_sink.h"
#include "lib/dir_fixture.h"
#include "lib/tar.h"

struct archive_run {
    char dir[FIXTURE_DIR]; /* "": archive_run() makes one */
    struct dc_archive_options options;
    size_t fragment; /* bytes a span; 0: as many as fit */
    struct dc_err err;
    struct dc_archive_counts counts;
    uint64_t written; /* of the sink */
};

/* For a new directory, with the default ways. */
void archive_run_init(struct archive_run *r);
/* All of it, until it is durable or has failed: r->err. */
void archive_run(struct archive_run *r, const void *data, size_t len);
void archive_run_done(struct archive_run *r);

/* Take in and settle one sink, so that tests can stop in the middle. -1: it failed. */
int archive_feed(struct dc_sink *k, const char *data, size_t len, size_t fragment,
                 struct dc_err *err);
int archive_settle(struct dc_sink *k, struct dc_err *err);

/* dir/name, whole; free it. NULL: it is not there. */
char *archive_text(const char *dir, const char *name);
/* Whether dir/name is there, whatever it is. */
bool archive_there(const char *dir, const char *name);

/* The checks that most tests make: dir/name holds this text; no error. */
void archive_holds(const char *dir, const char *name, const char *want);
void archive_went_well(const struct archive_run *r);
/* One of each kind: 9 entries with their end mark; its last file is "large". */
void archive_sample(struct t_tar *t);
