// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download.h - the parts of decant download: the PVC's VolumeExport, and the
 * output file.
 *
 * The file is named FILE.part until it is complete and verified. That lets a later run resume
 * it, and keeps it from being mistaken for a finished download.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/crypto/extents_digest.h"
#include "base/system/part_file.h"
#include "cli/common/cluster_session.h"
#include "cli/options.h"
#include "cli/transfer/download_renewal.h"
#include "decant/err.h"
#include "runtime/progress_tracker.h"

/* --- The format: download_format.c --- */

/*
 * The export formats to request for a disk and for a volume of files. Each is NULL if the
 * user's choice does not suit that content.
 */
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
    const char *ns, *claim; /* Namespace and name of the PVC; borrowed. */
    char name[254];         /* Name of the VolumeExport. */
    struct cli_formats formats;
    bool created; /* This command created the VolumeExport, and should delete it. */
    bool refused; /* The controller has reported that the volume cannot be exported. */
    /* The advice for a PVC that is in use has been printed. */
    bool has_advised;
    struct dc_progress_tracker listing;
    /* Set once the export is ready. `ca` is NULL to use the system's CAs. */
    char *url, *token, *ca;
    uint64_t bytes;    /* The size of all volumes. */
    int64_t expires_s; /* A Unix time. */
    struct cli_renewal renewal;
};

/*
 * Find or create an export named after the PVC, or PVC-download if that name has another use.
 */
int cli_export_find_or_create(struct cli_export *e, struct dc_err *err);
/*
 * Wait until the export is ready, reporting its state on standard error. Fails with DC_TIMEOUT
 * at `until_ns`.
 */
int cli_export_await(struct cli_export *e, uint64_t until_ns, struct dc_err *err);
/* Make the command's own export last long enough to be imported elsewhere. */
void cli_export_hand_over(struct cli_export *e);
/*
 * Free `e`, and delete the VolumeExport if this command created it, unless a later run can
 * resume after `outcome`. Errors are ignored, since the export expires anyway.
 */
void cli_export_end(struct cli_export *e, const struct dc_err *outcome);

/*
 * Return the URL for `format`, which may be "manifests", or NULL if there is none. External
 * links are preferred to internal ones. The URL and *ret_ca are borrowed from `export`.
 */
const char *cli_export_url(const json_t *export, const char *format, const char **ret_ca);

/* --- The output file: download_file.c --- */

struct cli_target {
    const char *path;         /* Final name of the file; borrowed. */
    struct dc_part_file part; /* Unused for standard output. */
    uint64_t size;            /* Bytes written so far. */
    /* Running checksums for standard output, which cannot be read back. NULL for a file. */
    struct dc_digest *stream_digest;
    struct dc_extents_digest *stream_extents_digest;
    /* Selects the checksum. For standard output, it cannot change after the first byte. */
    bool uses_extents_digest;
};

/*
 * Open the temporary file for `path` (base/system/part_file.h), or standard output if `path` is
 * "-". Fails with DC_EXISTS if `path` exists.
 */
int cli_target_open(const char *path, struct cli_target *ret, struct dc_err *err);
/* Close the output file. Accepts a zeroed struct. */
void cli_target_close(struct cli_target *t);

/* Append data to the file. An all-zero buffer becomes a hole. */
int cli_target_write(struct cli_target *t, const void *data, size_t len, struct dc_err *err);
/* Append a hole to the file, or write zeros to standard output. */
int cli_target_write_zeros(struct cli_target *t, uint64_t len, struct dc_err *err);
/* Truncate the file, to restart the download. */
int cli_target_reset(struct cli_target *t, struct dc_err *err);

/*
 * Compute the file's checksum as "sha256:HEX" or "sha256-extents:HEX". `step` receives the
 * progress, and can return false to abort with DC_CANCELLED.
 */
int cli_target_digest(const struct cli_target *t, bool (*step)(void *arg, uint64_t done),
                      void *arg, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* Flush the file to stable storage, and give it its final name. */
int cli_target_finish(struct cli_target *t, struct dc_err *err);
