// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/folders.h - a volume with several sources of files, each in a folder.
 *
 *   probe all -> for each that an earlier try has not completed: an ordinary fill of files -> record it
 *
 * The validator of all is a hash of theirs. So a fill probes them again, and then holds each to the version that it has found.
 */
#pragma once
#include "base/volume/folder_name.h"
#include "node/fill/run_probe.h"
#include "proto/decant.pb-c.h"

/* Begins as zero, except for logins. */
struct dc_folders {
    /* The job's, one for each folder, or NULL for it. NULL: those in the message are used. */
    struct dc_temporary_login *const *logins;
    struct dc_folder {
        const char *name;
        struct dc_source_spec source; /* borrows from the message */
        const char **lists;
        char validator[DC_DIGEST_TEXT];
    } item[DC_FOLDERS_MAX];
    size_t n;
    struct dc_source_info info; /* of all */

    size_t done;                  /* folders that are complete */
    struct dc_fill_progress past; /* the sums of these */
    struct dc_fill_progress last; /* of the one that is being filled */
};

static inline bool dc_has_folders(const Decant__V1alpha1__Files *files)
{
    return files && files->n_folders > 0;
}

/* files has passed dc_request_source(). The result for all of them is in *p, as after dc_probe_run(). */
void dc_folders_probe(struct dc_folders *f, struct dc_agent *agent,
                      const Decant__V1alpha1__Files *files, struct dc_probe_run *p);
void dc_folders_done(struct dc_folders *f);

/* Runs the engine once with this spec. */
struct dc_files_engine {
    int (*run)(void *arg, const struct dc_fill_spec *spec, struct dc_err *err);
    void *arg;
};
/* The same into dir, a folder that only this fill writes. */
int dc_files_engine_run(const struct dc_files_engine *engine, const struct dc_fill_spec *spec,
                        int dir, struct dc_err *err);
/* What version 0.2.0 has written of this fill in the top directory; NULL-terminated. */
void dc_folders_list_old(const struct dc_folders *f, const char *fill, int volume,
                         const char *ret[DC_FOLDERS_MAX + 2]);
/* A hash of all that decides what the volume holds in the end. After the probe; of a zeroed f, for the one source of spec. */
int dc_folders_name_content(const struct dc_folders *f, const struct dc_fill_spec *spec,
                            char ret[DC_SHA256_HEX], struct dc_err *err);
/*
 * After the probe. spec: for the work folder, which is open as `volume`. fill: that hash.
 */
int dc_folders_fill(struct dc_folders *f, const struct dc_fill_spec *spec, const char *fill,
                    int volume, const struct dc_files_engine *engine, struct dc_err *err);
/* Note the progress of the folder that is being filled, and make it that of the volume. */
void dc_folders_take_progress(struct dc_folders *f, struct dc_fill_progress *p);
