// SPDX-License-Identifier: Apache-2.0
/* copy/arguments.h - parses the SOURCE and TARGET arguments and their options. */
#pragma once
#include "copy/options.h"
#include "decant/fill.h"
#include "decant/source.h"
#include "fill/path_conflicts.h"
#include "net/url.h"

/* --- The SOURCE argument and its credentials --- */

struct copy_source {
    struct dc_source_spec spec; /* points into this struct and argv */
    char *ca_pem, *user, *password, *key;
    char *token; /* The S3 session token header, or NULL. */
    /* Renews the temporary credentials in `spec`. May be NULL. */
    struct copy_web_identity *identity;
    /* `token` followed by the --header lines, or NULL if there is no token. */
    const char **headers;
    char *path;             /* Storage for a decoded or generated URL, or NULL. */
    struct stat file;       /* From dc_source_stat(). */
    bool has_files;         /* The source is copied as a tree of files. */
    char name[DC_URL_NAME]; /* Display name, without credentials or query. */
    /* Explains which local credentials were used, or why none were. May be "". */
    char credentials_hint[512];
};

/*
 * Parses SOURCE and finds its credentials. DC_BAD_INPUT means a usage error. Free *ret with
 * copy_source_done().
 */
int copy_source_parse(const struct copy_settings *s, struct copy_source *ret,
                      struct dc_err *err);
/* The part of copy_source_parse() that applies --user, --ca-file, --key and network options. */
int copy_apply_access_options(const struct copy_settings *s, struct copy_source *src,
                              struct dc_err *err);
void copy_source_done(struct copy_source *src); /* Accepts a zeroed struct. */

/*
 * Prints where the credentials came from, if they may have caused err. Call this after printing
 * the error.
 */
void copy_print_credentials_hint(const struct copy_source *src, const struct dc_err *err);

/*
 * Looks up the credentials that container tools have stored for an image, and records their
 * origin in src.
 */
struct dc_reference;
void copy_load_registry_credentials(const struct dc_reference *image, struct copy_source *src);

/* --- SOURCE is an object in a bucket: s3://BUCKET/KEY or gs://BUCKET/OBJECT --- */

#define COPY_S3_SCHEME     "s3://"
#define COPY_GOOGLE_SCHEME "gs://"

/*
 * Builds the source URL for an s3:// or gs:// argument. The key may be literal or
 * percent-encoded.
 */
int copy_parse_object_source(const char *word, struct copy_source *src, struct dc_err *err);
/*
 * Loads bucket credentials from the environment, unless --user was given or the source is not a
 * bucket. Call this after setting src->spec.headers.
 */
int copy_load_bucket_credentials(const struct copy_settings *s, struct copy_source *src,
                                 struct dc_err *err);

void copy_add_session_token(const char *token, struct copy_source *src);

/* --- SOURCE is a tree of files --- */

/* Returns whether SOURCE is a tree of files, based on --content or the form of its URL. */
bool copy_wants_files(const struct copy_settings *s);
/* Parses an hf:// source, taking the endpoint and token from the environment. */
int copy_parse_hub_source(const char *word, struct copy_source *src, struct dc_err *err);
/* Applies the options for file trees. Call this after the rest of src is set. */
int copy_apply_file_options(const struct copy_settings *s, struct copy_source *src,
                            struct dc_err *err);
/* Applies --owner, --file-mode and --directory-mode to *spec. */
int copy_apply_owner_and_modes(const struct copy_settings *s, struct dc_fill_spec *spec,
                               struct dc_err *err);

/* --- The TARGET argument, and whether it may be overwritten --- */

struct copy_target {
    enum dc_target_kind kind;
    char *path; /* Owned, with symlinks resolved. */
};

/*
 * Parses and checks TARGET. Fails with DC_BAD_INPUT for a usage error, and with DC_DEVICE if
 * the path is unsuitable. Free *ret with copy_target_done().
 */
int copy_target_parse(const struct copy_settings *s, const struct copy_source *source,
                      struct copy_target *ret, struct dc_err *err);
/*
 * Waits up to 3 s for the target to be released. After a copy is killed, its sandboxed child
 * and io_uring hold the target a little longer.
 */
void copy_target_wait_for_release(const struct copy_target *t);
void copy_target_done(struct copy_target *t); /* Accepts a zeroed struct. */

/* --- Options that conflict with each other, with SOURCE or with TARGET --- */

/*
 * Fails with DC_BAD_INPUT if an option conflicts or does not apply. target is NULL for commands
 * without one.
 */
int copy_check_options(const struct copy_settings *s, const struct copy_source *source,
                       const struct copy_target *target, struct dc_err *err);
/* For tests: returns the ith option name used in the conflict rules, or NULL after the last. */
const char *copy_rules_option(size_t i);
