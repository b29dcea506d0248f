// SPDX-License-Identifier: Apache-2.0
/* copy/arguments.h - the words SOURCE and TARGET, and the options that go with them. */
#pragma once
#include "copy/options.h"
#include "decant/fill.h"
#include "decant/source.h"
#include "net/url.h"

/* --- The word SOURCE, and who logs in there --- */

struct copy_source {
    struct dc_source_spec spec; /* points into this struct and argv */
    char *ca_pem, *user, *password, *key;
    char *token; /* header with the session token of an S3 store; NULL: none */
    struct copy_web_identity *identity; /* renews spec.login; NULL: none */
    const char **headers;   /* it and those of the command line; NULL: these alone */
    char *path;             /* url that was decoded, or made; NULL: it need not be */
    char *archive;          /* the file that an image is in; NULL: none */
    bool has_files;         /* it is taken as a tree of files */
    char name[DC_URL_NAME]; /* for people: without user, password and query */
    char login_note
        [512]; /* which login of this machine is used, or why one is not; "": nothing to say */
};

/* DC_BAD_INPUT: the command line is wrong. *ret ends in copy_source_done(). */
int copy_source_take(const struct copy_settings *s, struct copy_source *ret,
                     struct dc_err *err);
/* The part of copy_source_take() that applies --user, --ca-file, --key and network options. */
int copy_take_access(const struct copy_settings *s, struct copy_source *src,
                     struct dc_err *err);
void copy_source_done(struct copy_source *src); /* a zeroed one is allowed */

/* After the message of a failure that a login may be the cause of: say login_note. */
void copy_source_explain(const struct copy_source *src, const struct dc_err *err);

/* Set user and password to those that container tools have kept for this image, if any; and login_note. */
struct dc_reference;
void copy_registry_login(const struct dc_reference *image, struct copy_source *src);

/* --- SOURCE is an object in a bucket: s3://BUCKET/KEY or gs://BUCKET/OBJECT --- */

#define COPY_S3_SCHEME     "s3://"
#define COPY_GOOGLE_SCHEME "gs://"

/* Its url; a key stands there as it is, or with escapes as in a URL. */
int copy_object_take(const char *word, struct copy_source *src, struct dc_err *err);
/* Keys of the environment, unless s has some; for other sources nothing. After src->spec.headers are set. */
int copy_object_login(const struct copy_settings *s, struct copy_source *src,
                      struct dc_err *err);

int copy_add_session_token(const char *token, struct copy_source *src, struct dc_err *err);

/* --- SOURCE is a tree of files --- */

/* By --content, or by its url. */
bool copy_wants_files(const struct copy_settings *s);
/* hf://, with hub and token of the environment. */
int copy_hub_take(const char *word, struct copy_source *src, struct dc_err *err);
/* Once all else of src is set. */
int copy_files_take(const struct copy_settings *s, struct copy_source *src, struct dc_err *err);
/* Set owner and modes of *spec. */
int copy_files_meta(const struct copy_settings *s, struct dc_fill_spec *spec,
                    struct dc_err *err);

/* --- The word TARGET: what is there, and whether it may be overwritten --- */

struct copy_target {
    enum dc_target_kind kind;
    char *path; /* malloc'ed; links are followed */
};

/*
 * DC_BAD_INPUT: the command line is wrong; DC_DEVICE: what is there cannot be a target. *ret
 * ends in copy_target_done().
 */
int copy_target_take(const struct copy_settings *s, const struct copy_source *source,
                     struct copy_target *ret, struct dc_err *err);
/* The confined child of a copy that was killed, and its ring, hold the target a moment longer than their parent. Waits 3 s at most. */
void copy_target_await(const struct copy_target *t);
void copy_target_done(struct copy_target *t); /* a zeroed one is allowed */

/* --- Options that do not go with one another, with SOURCE or with TARGET --- */

/*
 * DC_BAD_INPUT names the option and what it does not go with. target: NULL for a command that
 * has none.
 */
int copy_check_options(const struct copy_settings *s, const struct copy_source *source,
                       const struct copy_target *target, struct dc_err *err);
/* The options of the rules, for tests: the i-th one's name; NULL behind the last. */
const char *copy_rules_option(size_t i);
