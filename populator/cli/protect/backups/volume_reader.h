// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/volume_reader.h - reads one volume of a backup as an Import would, and
 * verifies its checksums. All calls block.
 */
#pragma once
#include "base/crypto/digest.h"
#include "cli/protect/backups/store.h"
#include "decant/stage.h"
#include "source/http/parallel_ranges.h"

struct dc_chain_index;
struct dc_verified_cache;

struct backups_volume {
    struct backups_store *store;
    struct dc_stage *top;
    struct dc_source *source;           /* The first stage, which `top` owns. */
    const struct dc_chain_index *index; /* That of the source, or NULL if it has none. */
    /* Hashes the stored bytes. NULL if the source stage verifies them itself. */
    struct dc_stage *digest;
    struct dc_http *http;
    struct dc_parallel_ranges ranges;

    char checksum[DC_DIGEST_TEXT];
    struct dc_stage *read_ahead; /* While this is `top`, its buffers replace `buffer`. */
    char *buffer;
    bool ended;
    uint64_t bytes;      /* Bytes returned to the caller so far. */
    uint64_t stepped_at; /* What the source had delivered when the event loop was polled. */
};

/*
 * Open `volume`, an entry of backups_manifests.volumes. *ret must not be moved, and must be
 * closed even after a failure.
 */
int backups_volume_open(struct backups_store *store, const struct dc_backup *b,
                        const json_t *volume, struct backups_volume *ret, struct dc_err *err);
/* Like backups_volume_open(), but a chain's source also downloads the head of its table. */
int backups_volume_open_with_table(struct backups_store *store, const struct dc_backup *b,
                                   const json_t *volume, struct backups_volume *ret,
                                   struct dc_err *err);
/*
 * Returns a copy of `volume` that specifies its index. The manifests of an unencrypted full
 * backup specify its data object instead.
 */
json_t *backups_volume_with_index(const json_t *volume);
/* Close the volume. `v` may be zeroed. */
void backups_volume_close(struct backups_volume *v);

/* Make reads return the decompressed disk image or tar archive. Call before the first read. */
int backups_volume_unpack(struct backups_volume *v, struct dc_err *err);
/*
 * Read callback for struct unpack_input; `arg` is a struct backups_volume. Verifies the
 * checksum before it reports the end of the data. Fails with DC_CORRUPT if an object is damaged
 * or missing.
 */
int backups_volume_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
int backups_volume_read_rest(struct backups_volume *v, struct dc_err *err);

/* Read the whole volume to verify it, and add the number of bytes read to *bytes. */
int backups_volume_verify(struct backups_store *store, const struct dc_backup *b,
                          const json_t *volume, uint64_t *bytes, struct dc_err *err);
/*
 * Like backups_volume_verify(), but also compare the archive's entries with the volume's table.
 * A table that is missing or unusable is not damage, and is described in *table_problem.
 *
 * What `cache` has from other backups is not read again, but counts in *bytes. It may be NULL.
 */
int backups_volume_compare(struct backups_store *store, const struct dc_backup *b,
                           const json_t *volume, struct dc_verified_cache *cache,
                           uint64_t *bytes, struct dc_err *table_problem, struct dc_err *err);
