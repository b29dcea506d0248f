// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/multiple_sources.c - imports several file sources into one volume. The file
 * .decant-folders records how many are complete:
 *
 *   {"version": 1, "fill": HEX, "done": N, "files": N, "bytes": N, "unverified": N}
 */
#include "node/fill/multiple_sources.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "archive/safe_paths.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/volume/claim_size.h"
#include "files/file_options.h"
#include "files/files_fill.h"
#include "node/request_source.h"

#define RECORD         ".decant-folders"
#define RECORD_VERSION 1

void dc_directories_done(struct dc_directories *f)
{
    for (size_t i = 0; i < f->n; i++)
        dc_packed_done(&f->item[i].storage);
    f->n = 0;
}

/* --- Probing --- */

/*
 * Probes with the latest credentials. Those in the request may have expired while the fill was
 * queued, and a sandboxed probe receives no updates.
 */
static void probe_with_present_credentials(struct dc_agent *agent, struct dc_probe_run *p)
{
    DC_AUTO(dc_session_credentials_done) struct dc_session_credentials credentials = {0};
    const struct dc_source_spec given = p->spec;

    if (dc_temporary_credentials_get(given.login, &credentials, &p->err) != 0)
        return;
    const char *const headers[] = {credentials.header, NULL};
    if (credentials.header) {
        p->spec.user = credentials.user;
        p->spec.password = credentials.password;
        p->spec.headers = headers;
    }
    dc_probe_run(agent, p);
    dc_credentials_explain(credentials.expires_s, &p->err);
    p->spec = given;
}

static int probe_directory(struct dc_directory *directory, struct dc_agent *agent,
                           const Decant__V1alpha1__Source *source,
                           struct dc_temporary_login *credentials, struct dc_probe_run *p)
{
    if (dc_request_source(source, DECANT__V1ALPHA1__CONTENT_TYPE__FILES, &agent->policy,
                          &directory->source, &directory->storage, &p->err) != 0)
        return -1;
    directory->source.probe_bytes = p->spec.probe_bytes;
    directory->source.login = credentials;
    /*
     * With directory names in the style of the Hugging Face cache, the whole volume becomes one
     * such cache.
     */
    if (directory->source.layout && (dc_starts_with(directory->name, "models--") ||
                                     dc_starts_with(directory->name, "datasets--")))
        directory->source.layout = DC_LAYOUT_HUB_REPOSITORY;
    p->spec = directory->source;
    probe_with_present_credentials(agent, p);
    if (p->cancelled)
        return dc_fail(&p->err, DC_CANCELLED, 0, "the inspection of the source was cancelled");
    (void)snprintf(directory->validator, sizeof directory->validator, "%.159s",
                   p->info.validator);
    return p->err.kind == DC_OK ? 0 : -1;
}

void dc_directories_probe(struct dc_directories *f, struct dc_agent *agent,
                          const Decant__V1alpha1__Files *files, struct dc_probe_run *p)
{
    dc_autobuf struct dc_buf validators = DC_BUF(DC_DIRECTORIES_MAX * DC_KIB);
    char hex[DC_SHA256_HEX];
    bool knows_all = true, has_layers = false;

    while (f->n < files->n_folders) {
        const Decant__V1alpha1__Folder *from = files->folders[f->n];
        struct dc_temporary_login *credentials = f->credentials ? f->credentials[f->n] : NULL;
        struct dc_directory *directory = &f->item[f->n++];
        struct dc_probe_run one = {.asks_version = p->asks_version,
                                   .is_part_of_fill = p->is_part_of_fill,
                                   .is_stopped = p->is_stopped,
                                   .arg = p->arg};

        one.spec.probe_bytes = p->spec.probe_bytes;
        directory->name = from->name;
        if (probe_directory(directory, agent, from->source, credentials, &one) != 0) {
            p->cancelled = one.cancelled;
            p->err = one.err;
            (void)dc_wrap(&p->err, "folder %s", directory->name);
            return;
        }
        (void)dc_buf_addf(&validators, "%s %s\n", directory->name, directory->validator);
        memcpy(f->info.format, one.info.format, sizeof f->info.format);
        f->info.served_bytes += one.info.served_bytes;
        f->info.virtual_bytes += one.info.virtual_bytes;
        f->info.room_bytes += one.info.room_bytes > 0
                                  ? one.info.room_bytes
                                  : dc_claim_room_for_files(one.info.virtual_bytes,
                                                            one.info.files + one.info.folders);
        f->info.folders += one.info.folders;
        has_layers = has_layers || one.info.room_bytes > 0;
        f->info.files += one.info.files;
        knows_all = knows_all && one.info.files > 0;
    }
    if (validators.failed)
        (void)dc_fail(&p->err, DC_NO_MEMORY, 0, "probe");
    if (validators.failed || dc_sha256_hex(validators.data, validators.len, hex, &p->err) != 0)
        return;
    (void)snprintf(f->info.validator, sizeof f->info.validator, "folders:%s", hex);
    f->info.virtual_bytes = knows_all ? f->info.virtual_bytes : 0;
    f->info.room_bytes = knows_all && has_layers ? f->info.room_bytes : 0;
    f->info.files = knows_all ? f->info.files : 0;
    f->info.seekable = p->has_info = true;
    p->info = f->info;
    if (p->asks_version)
        (void)snprintf(p->version, sizeof p->version, "%s", f->info.validator);
}

/* --- The progress record --- */

static void add_texts(struct dc_buf *text, const char *const *list)
{
    for (; list && *list; list++)
        (void)dc_buf_add(text, *list, strlen(*list) + 1);
    (void)dc_buf_add(text, "", 1);
}

static void add_source(struct dc_buf *text, const struct dc_source_spec *source)
{
    add_texts(text, (const char *[]){source->url, source->layout, NULL});
    add_texts(text, source->include);
    add_texts(text, source->exclude);
}

int dc_directories_hash_inputs(const struct dc_directories *f, const struct dc_fill_spec *spec,
                               char ret[DC_SHA256_HEX], struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(4 * DC_MIB);
    const char *version = f->n > 0 ? f->info.validator : spec->validator;

    (void)dc_buf_addf(&text, "%s %s %o %o\n", version ? version : "",
                      spec->owner ? spec->owner : "", spec->file_mode, spec->directory_mode);
    for (size_t i = 0; i < f->n; i++) {
        add_source(&text, &f->item[i].source);
        /* Do not keep a folder that an agent up to 0.6.0 has made world-readable. */
        if (spec->file_mode == 0 && dc_starts_with(f->item[i].source.url, "docker://"))
            (void)dc_buf_adds(&text, "private");
    }
    if (f->n == 0) {
        add_source(&text, &spec->source);
        add_texts(&text, (const char *[]){spec->source.endpoint, NULL});
    }
    return text.failed ? dc_fail(err, DC_NO_MEMORY, 0, "folders")
                       : dc_sha256_hex(text.data, text.len, ret, err);
}

static int save_record(const struct dc_directories *f, const char *fill, int volume,
                       struct dc_err *err)
{
    char text[256];

    (void)snprintf(text, sizeof text,
                   "{\"version\":%d,\"fill\":\"%s\",\"done\":%zu,\"files\":%" PRIu64
                   ",\"bytes\":%" PRIu64 ",\"unverified\":%" PRIu64 "}\n",
                   RECORD_VERSION, fill, f->done, f->past.files_done, f->past.durable,
                   f->past.files_unverified);
    if (dc_file_write(volume, RECORD, text, err) == 0)
        return 0;
    err->kind = tree_target_error_kind(err->sys);
    return -1;
}

static int remove_record(int volume, struct dc_err *err)
{
    if (unlinkat(volume, RECORD, 0) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove " RECORD " from the volume");
    return dc_dir_sync(volume, err);
}

/* Returns false if the volume has no valid record for this fill. */
static bool load_record(struct dc_directories *f, const char *fill, int volume)
{
    dc_autofree char *text = NULL;
    dc_autojson json_t *record = NULL;
    struct dc_err ignored = {0};

    if (dc_file_read(volume, RECORD, DC_KIB, &text, &ignored) != 0 || !text ||
        dc_json_parse(text, strlen(text), &record, &ignored) != 0)
        return false;
    const uint64_t done = (uint64_t)dc_json_int(record, "done");
    if (dc_json_int(record, "version") != RECORD_VERSION ||
        !dc_json_text_is(record, "fill", fill) || done > f->n)
        return false;
    f->done = (size_t)done;
    f->past.files_unverified = (uint64_t)dc_json_int(record, "unverified");
    f->past.files_done = (uint64_t)dc_json_int(record, "files");
    f->past.durable = f->past.resumed = (uint64_t)dc_json_int(record, "bytes");
    return true;
}

void dc_directories_list_legacy_names(const struct dc_directories *f, const char *fill,
                                      int volume, const char *ret[DC_DIRECTORIES_MAX + 2])
{
    struct dc_directories old = {.n = f->n};

    if (f->n == 0) {
        *ret++ = DC_FILES_STAGING;
    } else if (load_record(&old, fill, volume)) {
        for (size_t i = 0; i < f->n && i <= old.done; i++)
            *ret++ = f->item[i].name;
        *ret++ = RECORD;
    }
    *ret = NULL;
}

/* --- Filling --- */

/*
 * Resuming fails with DC_EXISTS if an earlier attempt already moved files into place, because
 * the engine never replaces files. In that case, start over.
 */
int dc_files_engine_run(const struct dc_files_engine *engine, const struct dc_fill_spec *spec,
                        int dir, struct dc_err *err)
{
    const bool resumes = faccessat(dir, DC_FILES_STAGING "/" DC_FILES_JOURNAL, F_OK, 0) == 0;

    if (resumes && engine->run(engine->arg, spec, err) == 0)
        return 0;
    if (resumes && err->kind != DC_EXISTS)
        return -1;
    dc_err_clear(err);
    return tree_clear(dir, NULL, err) == 0 ? engine->run(engine->arg, spec, err) : -1;
}

static int fill_directory(const struct dc_directory *directory, struct dc_fill_spec spec,
                          int volume, const struct dc_files_engine *engine, struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/%s", spec.target_path, directory->name);
    DC_AUTO(tree_close) struct tree tree = {.root = -1, .cached_dir = -1};

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "path");
    if (mkdirat(volume, directory->name, 0755) != 0 && errno != EEXIST)
        return dc_fail(err, tree_target_error_kind(errno), errno, "create it");
    if (tree_open_below(volume, directory->name, &tree, err) != 0)
        return -1;
    spec.source = directory->source;
    spec.validator = directory->validator;
    spec.target_path = path;
    if (dc_files_engine_run(engine, &spec, tree.root, err) != 0)
        return -1;
    spec.directory_mode = spec.directory_mode ? spec.directory_mode : 0755;
    return dc_files_set_directory_meta(&spec, tree.root, err) == 0 ? dc_dir_sync(tree.root, err)
                                                                   : -1;
}

int dc_directories_fill(struct dc_directories *f, const struct dc_fill_spec *spec,
                        const char *fill, int volume, const struct dc_files_engine *engine,
                        struct dc_err *err)
{
    /*
     * Remove a stale record durably before the files, so that it never describes deleted files.
     */
    if (!load_record(f, fill, volume) &&
        (remove_record(volume, err) != 0 || tree_clear(volume, NULL, err) != 0 ||
         save_record(f, fill, volume, err) != 0))
        return -1;
    while (f->done < f->n) {
        const struct dc_directory *directory = &f->item[f->done];
        struct dc_fill_spec rest = *spec;

        if (rest.volume_bytes > 0) /* Leave at least 1 byte, because 0 means no limit. */
            rest.volume_bytes -= DC_MIN(f->past.durable, rest.volume_bytes - 1);
        if (fill_directory(directory, rest, volume, engine, err) != 0) {
            dc_temporary_credentials_explain(directory->source.login, err);
            return dc_wrap(err, "folder %s", directory->name);
        }
        f->done++;
        f->past.files_done += f->last.files;
        f->past.files_unverified += f->last.files_unverified;
        f->past.durable += f->last.image;
        f->past.pulled += f->last.pulled;
        f->past.resumed += f->last.resumed;
        f->past.retries += f->last.retries;
        if (save_record(f, fill, volume, err) != 0)
            return -1;
    }
    return remove_record(volume, err);
}

void dc_directories_aggregate_progress(struct dc_directories *f, struct dc_fill_progress *p)
{
    const bool has_ended = f->done == f->n;

    f->last = *p;
    if (f->done + 1 < f->n && p->state != DC_FILL_OPENING)
        p->state = DC_FILL_WRITING;
    p->total = f->info.served_bytes;
    p->image = has_ended ? f->past.durable : f->info.virtual_bytes;
    p->files = has_ended ? f->past.files_done : f->info.files;
    p->files_done += f->past.files_done;
    p->files_unverified += f->past.files_unverified;
    p->pulled += f->past.pulled;
    p->written += f->past.durable;
    p->durable += f->past.durable;
    p->resumed += f->past.resumed;
    p->retries += f->past.retries;
    memcpy(p->format, f->info.format, sizeof p->format);
    memcpy(p->validator, f->info.validator, sizeof p->validator);
}
