// SPDX-License-Identifier: Apache-2.0
/*
 * location/source_kinds.h - the capabilities (traits) of each kind of source. Does no I/O.
 *
 * Callers test traits instead of comparing kinds, so a new kind only needs a row in
 * source_kinds.c. Traits only grant abilities: a kind without a row is sandboxed with no
 * network or file access.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "decant/source.h"

enum dc_source_trait {
    /* Where the bytes come from. */
    DC_TRAIT_NETWORK = 1 << 0, /* A network server. */
    DC_TRAIT_WEB = 1 << 1,     /* An HTTP server, so proxies apply. */
    DC_TRAIT_PATH = 1 << 2,    /* A local file, whose path is in `url`. */
    DC_TRAIT_PIPE = 1 << 3,    /* The descriptor `fd`, which can be read only once. */
    DC_TRAIT_PUSHED = 1 << 4,  /* A client pushes the data through `inlet`. */
    DC_TRAIT_MOUNTED = 1 << 5, /* An immutable file below the directory `fd`. */

    /* What the source contains. */
    DC_TRAIT_ZEROS = 1 << 6,  /* Only zeros, of length `blank_bytes`. */
    DC_TRAIT_VOLUME = 1 << 7, /* Raw volume data, with no format detection. */
    DC_TRAIT_LAYERS = 1 << 8, /* a disk inside the layers of a container image */
    DC_TRAIT_TREE = 1 << 9,   /* A tree of files. */

    /* How the source can be read. */
    DC_TRAIT_PARALLEL = 1 << 10, /* In ranges, with one request per range. */
    DC_TRAIT_SIBLINGS = 1 << 11, /* Together with other files in its directory. */
    DC_TRAIT_UPLOAD = 1 << 12,   /* Starting at any offset, but only forwards. */
    DC_TRAIT_KEY = 1 << 13,      /* With decryption, using `key`. */
    DC_TRAIT_NEEDS_URL = 1 << 14,
};

/* Returns whether the kind has at least one of the traits. */
bool dc_kind_has_trait(enum dc_source_kind kind, unsigned traits);

static inline bool dc_source_has_trait(const struct dc_source_spec *source, unsigned traits)
{
    return dc_kind_has_trait(source->kind, traits);
}

/* Fails with DC_UNSUPPORTED if the kind is unknown. */
int dc_kind_check(enum dc_source_kind kind, struct dc_err *err);

/* Finds the source kind for a URL's scheme. Returns false if the scheme is unknown. */
bool dc_kind_of_url(const char *url, enum dc_source_kind *ret);

/* The parsed URL of a source. */
struct dc_location {
    char name[128]; /* Display name, without credentials or query string. */
    char *file;     /* Path of the local file to read, or NULL. */
    char *socket;   /* Path of the server's Unix socket, or NULL. */
};

/*
 * Parses the source's URL, or fails with DC_BAD_INPUT. Call dc_location_done() on *ret even
 * after a failure.
 */
int dc_location_parse(const struct dc_source_spec *source, struct dc_location *ret,
                      struct dc_err *err);
void dc_location_done(struct dc_location *l);
