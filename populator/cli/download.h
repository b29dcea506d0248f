// SPDX-License-Identifier: Apache-2.0
/*
 * cli/download.h - the parts of decant download: the VolumeExport of a claim, and the file.
 *
 * The file is FILE.part until it is complete and verified, so that another run can go on with it, and nobody takes a part
 * for the whole.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "cli/cluster_session.h"
#include "cli/options.h"
#include "decant/err.h"

/* --- The format: download_format.c --- */

/* The formats to request for a disk and for a volume of files; NULL if not acceptable. */
struct cli_formats {
    const char *disk, *files;
    /* A disk is saved as a raw image, although the file extension suggests something else. */
    bool misnames_disk;
};
struct cli_formats cli_choose_formats(enum cli_format format, const char *file);

/* --- The VolumeExport: download_export.c --- */

struct cli_export {
    struct cli_session *session;
    const struct cli_settings *settings;
    const char *ns, *claim; /* borrowed */
    char name[254];         /* of the VolumeExport */
    struct cli_formats formats;
    bool made;              /* by this run */
    char *url, *token, *ca; /* once it is ready; ca NULL: the system's */
};

/* Find or create an export named after the PVC, or PVC-download if that name has another use. */
int cli_export_find(struct cli_export *e, struct dc_err *err);
/* Wait until it can be downloaded, until until_ns, then DC_TIMEOUT. What it waits for is reported on standard error. */
int cli_export_await(struct cli_export *e, uint64_t until_ns, struct dc_err *err);
/* Delete it if it was made by this run. Failing to is ignored: it expires. */
void cli_export_end(struct cli_export *e);

/*
 * The URL in its status for this format, or for "manifests": outside of the cluster, or else inside; NULL: none. Pure,
 * borrowed.
 */
const char *cli_export_url(const json_t *export, const char *format, const char **ret_ca);

/* --- The file: download_target.c --- */

struct cli_target {
    const char *path; /* borrowed */
    char *part;
    int fd;
    uint64_t size; /* that it has so far */
    /* Set for standard output, which cannot be read back for verification. */
    struct dc_digest *stream_digest;
};

/* path "-" is standard output. DC_EXISTS: there is a file of that name. */
int cli_target_open(const char *path, struct cli_target *ret, struct dc_err *err);
void cli_target_close(struct cli_target *t); /* one of fd -1 is allowed */

/* The next bytes; zeros become holes. */
int cli_target_write(struct cli_target *t, const void *data, size_t len, struct dc_err *err);
/* Begin at the start again. */
int cli_target_reset(struct cli_target *t, struct dc_err *err);

/* "sha256:HEX" of all of it. step learns how far it is; false ends it with DC_CANCELLED. */
int cli_target_digest(const struct cli_target *t, bool (*step)(void *arg, uint64_t done),
                      void *arg, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* It is on stable storage, and has its name. */
int cli_target_finish(struct cli_target *t, struct dc_err *err);
