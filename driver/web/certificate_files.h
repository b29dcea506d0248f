// SPDX-License-Identifier: Apache-2.0
/* web/certificate_files.h - notices when tls.crt and tls.key in a directory have changed. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* A certificate chain and its private key, as owned PEM strings. */
struct dc_web_certificate {
    char *crt, *key;
};
/* Wipes the key, frees both strings and zeroes the struct. */
void dc_web_certificate_done(struct dc_web_certificate *c);

/* The caller sets `dir`, and zeroes the rest. */
struct dc_web_certificate_files {
    const char *dir;
    uint64_t hash; /* Of the contents that were last returned. */
    bool is_failure_logged;
};

/*
 * Reads both files into *ret, and returns true, if they differ from those that were last
 * returned. The contents are not validated. Files that cannot be read are logged once.
 */
bool dc_web_read_changed_certificate(struct dc_web_certificate_files *files,
                                     struct dc_web_certificate *ret);
