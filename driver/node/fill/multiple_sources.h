// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/multiple_sources.h - populates a volume from several file sources, one per
 * directory.
 *
 * All sources are probed. Then each directory that an earlier attempt has not completed is
 * imported and recorded.
 *
 * The combined validator is only a hash of the sources' validators. A fill therefore probes the
 * sources again, and pins each one to the version that it finds.
 */
#pragma once
#include "base/volume/directory_name.h"
#include "node/fill/run_probe.h"
#include "proto/decant.pb-c.h"

/* State of an import with several sources. Zero-initialise everything except `credentials`. */
struct dc_directories {
    /*
     * The job's temporary credentials, one entry per directory. If the array or an entry is
     * NULL, the credentials in the request apply.
     */
    struct dc_temporary_login *const *credentials;
    struct dc_directory {
        const char *name;
        struct dc_source_spec source; /* Points into `storage`. */
        struct dc_packed storage;
        char validator[DC_DIGEST_TEXT];
    } item[DC_DIRECTORIES_MAX];
    size_t n;
    struct dc_source_info info; /* Combined probe result of all sources. */

    size_t done;                  /* Number of completed directories. */
    struct dc_fill_progress past; /* Totals of the completed directories. */
    struct dc_fill_progress last; /* Progress of the current directory. */
};

static inline bool dc_has_directories(const Decant__V1alpha1__Files *files)
{
    return files && files->n_folders > 0;
}

/*
 * Probes all sources and stores the combined result in `*p`, as dc_probe_run() does. `files`
 * must have passed dc_request_source().
 */
void dc_directories_probe(struct dc_directories *f, struct dc_agent *agent,
                          const Decant__V1alpha1__Files *files, struct dc_probe_run *p);
void dc_directories_done(struct dc_directories *f);

/* A callback that runs the engine once with `spec`. */
struct dc_files_engine {
    int (*run)(void *arg, const struct dc_fill_spec *spec, struct dc_err *err);
    void *arg;
};
/*
 * Runs the engine to populate `dir`, which only this fill may write. Resumes if possible, and
 * otherwise empties `dir` first.
 */
int dc_files_engine_run(const struct dc_files_engine *engine, const struct dc_fill_spec *spec,
                        int dir, struct dc_err *err);
/*
 * Lists the names that version 0.2.0 may have created for this fill in the volume's root
 * directory. `ret` is NULL-terminated.
 */
void dc_directories_list_legacy_names(const struct dc_directories *f, const char *fill,
                                      int volume, const char *ret[DC_DIRECTORIES_MAX + 2]);
/*
 * Hashes all inputs that determine the volume's final content. Call after probing. If `f` is
 * zeroed, hashes the single source in `spec`.
 */
int dc_directories_hash_inputs(const struct dc_directories *f, const struct dc_fill_spec *spec,
                               char ret[DC_SHA256_HEX], struct dc_err *err);
/*
 * Imports each incomplete directory. Call after probing. `spec` targets the work directory,
 * which is open as `volume`. `fill` is the hash from dc_directories_hash_inputs().
 */
int dc_directories_fill(struct dc_directories *f, const struct dc_fill_spec *spec,
                        const char *fill, int volume, const struct dc_files_engine *engine,
                        struct dc_err *err);
/* Saves `*p` as the current directory's progress, and converts it to the whole volume's. */
void dc_directories_aggregate_progress(struct dc_directories *f, struct dc_fill_progress *p);
