// SPDX-License-Identifier: Apache-2.0
/* unit/archive/archive_fixture.h - unpack an archive from memory as a fill does it. */
#pragma once
#include "archive/untar_sink.h"
#include "lib/dir_fixture.h"
#include "lib/tar.h"

struct archive_run {
    char dir[FIXTURE_DIR]; /* if empty, archive_run() creates one */
    struct dc_archive_options options;
    size_t fragment; /* bytes per span, or 0 for as many as fit */
    struct dc_err err;
    struct dc_archive_counts counts;
    uint64_t written; /* the sink's byte count */
};

/* Sets the default options, and creates a new directory. */
void archive_run_init(struct archive_run *r);
/* Unpacks the archive until it is durable or has failed. The result is in r->err. */
void archive_run(struct archive_run *r, const void *data, size_t len);
void archive_run_done(struct archive_run *r);

/*
 * Feeds data to the sink without finishing, so that a test can stop midway. Returns -1 on
 * failure.
 */
int archive_feed(struct dc_sink *k, const char *data, size_t len, size_t fragment,
                 struct dc_err *err);
int archive_settle(struct dc_sink *k, struct dc_err *err);

/* Returns the content of dir/name as a new string, or NULL if it does not exist. */
char *archive_text(const char *dir, const char *name);
/* Whether dir/name is there, whatever it is. */
bool archive_there(const char *dir, const char *name);

/* Assert that dir/name contains this text, and that the run had no error. */
void archive_holds(const char *dir, const char *name, const char *want);
void archive_went_well(const struct archive_run *r);
/*
 * Builds an archive with 9 entries, one of each kind, and an end marker. Its last file is
 * "large".
 */
void archive_sample(struct t_tar *t);
