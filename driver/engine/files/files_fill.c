// SPDX-License-Identifier: Apache-2.0
/*
 * files/files_fill.c - the state machine of a directory fill.
 *
 *   list -> prepare -> download -> [list again] -> publish -> done
 *   for each archive, after the download: [copy] -> unpack -> merge
 *
 * A bucket prefix has no version, and a listing is not atomic. But if the listing is the same
 * before and after the download, and each object was read in its listed version, the result is
 * a consistent snapshot.
 *
 * A compressed stream cannot be resumed in the middle, so a large archive is first copied to
 * the target with checkpoints, like any other file. If space runs out, the copy is deleted and
 * the archive is streamed instead.
 *
 * Later archives download into memory meanwhile (layer_prefetch.h). If that may be why an
 * archive fails, the memory is freed and that archive is read again.
 *
 * Blocking operations (staging.h) run in a thread, one task at a time. Checkpoints are such
 * tasks, and the download continues during them.
 */
#include "files/files_fill.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "files/download.h"
#include "files/layer_source.h"
#include "files/layer_unpack.h"
#include "files/listing.h"
#include "files/web_file.h"
#include "net/connection_tuner.h"
#include "net/http.h"

/*
 * So much new data starts a checkpoint early. A device with a large write cache would otherwise
 * be idle for a second, and then hold up the download while it flushes.
 */
#define EARLY_CHECKPOINT_BYTES (128 * DC_MIB)
/* With less unflushed data than this, a slow checkpoint does not pause the download. */
#define UNSAVED_TOLERATED_BYTES (48 * DC_MIB)

enum files_state {
    FILES_LIST,
    FILES_PREPARE,
    FILES_DOWNLOAD,
    FILES_LIST_AGAIN,
    FILES_NEXT_LAYER,
    FILES_COPY,
    FILES_RETRY_LAYER,
    FILES_UNPACK,
    FILES_MERGE,
    FILES_PUBLISH,
    FILES_CLEANUP,
    FILES_ENDED
};

struct staging_task {
    int (*run)(struct staging *s, struct dc_err *err); /* NULL if no task is running. */
    struct dc_threads thread;
    struct dc_loop_work completion;
    uint64_t covers; /* Bytes from this run that are durable once the task succeeds. */
    struct dc_err err;
    uint64_t started_ns;
};

/*
 * State of the current archive. It may be copied, unpacked from the copy, and then streamed.
 * Progress shows whichever of these got furthest.
 */
struct layer_run {
    const struct dc_oci_blob *blob;
    bool has_copy;
    bool keeps_copy;       /* The next attempt can use the copy. */
    struct file_list copy; /* A list that contains only the archive. */
    uint64_t resumed;      /* Bytes of the copy kept from an earlier run. */
    /* Progress of finished transfers of this archive, excluding `resumed`. */
    uint64_t written, files;
};

struct dc_files_fill {
    enum files_state state;
    const struct dc_fill_spec *spec;
    struct dc_source_spec source;
    struct lister_access access;
    struct listing listing, again;
    struct staging staging; /* Owned by the task thread while a task runs. */
    struct staging_task task;
    /* Downloads the listed files, or later an archive. May be NULL. */
    struct download *download;
    struct layer_prefetch *prefetch; /* NULL before the first archive. */
    struct layer_unpack *unpack;     /* NULL unless an archive is being unpacked. */
    struct layer_entries layer;      /* Used by the unpacking thread, then by the merge task. */
    struct layer_run run;
    /* Totals for the files and archives that this run has finished. */
    struct download_counts past;
    struct download_counts saved; /* Counters at the start of the last checkpoint. */
    uint64_t saved_ns, durable;
    bool is_refused; /* The unpacked archives did not satisfy the patterns. */
    /* Progress fields set by the listing and by completed tasks. */
    struct dc_fill_progress known;
};

/* --- Blocking tasks --- */

static void run_task(void *arg, unsigned index)
{
    struct dc_files_fill *f = arg;

    (void)index;
    (void)f->task.run(&f->staging, &f->task.err);
    dc_loop_post(f->access.loop, &f->task.completion);
}

static void on_task_done(struct dc_loop_work *work)
{
    struct dc_files_fill *f = dc_container_of(work, struct dc_files_fill, task.completion);

    dc_threads_join(&f->task.thread);
    f->task.run = NULL;
    if (f->task.err.kind == DC_OK)
        f->durable = f->task.covers;
    f->saved_ns = dc_clock_ns();
    f->known.resumed = f->staging.resumed_bytes;
    f->known.files_done = f->staging.resumed_files;
    f->known.restarted = f->staging.restarted;
    f->known.resumable =
        f->staging.has_journal && (f->staging.resumes_fill || f->staging.has_moved);
    f->known.touched = f->staging.has_moved;
    f->access.waker.wake(f->access.waker.arg);
}

/* Runs a blocking task in a thread. Errors are stored in `f->task.err`. */
static void start_task(struct dc_files_fill *f,
                       int (*run)(struct staging *s, struct dc_err *err))
{
    assert(!f->task.run);
    f->task = (struct staging_task){.run = run,
                                    .thread = {.run = run_task, .arg = f},
                                    .completion.run = on_task_done,
                                    .covers = f->saved.written,
                                    .started_ns = dc_clock_ns()};
    int rc = dc_threads_start(&f->task.thread, 1);
    if (rc == 0)
        return;
    f->task.run = NULL;
    (void)dc_fail(&f->task.err, DC_NO_MEMORY, rc, "start a thread for the files");
}

static int accept_layer(struct staging *s, struct dc_err *err)
{
    return staging_accept_layer(s, &dc_container_of(s, struct dc_files_fill, staging)->layer,
                                err);
}

/* Returns the totals for the current run. */
static struct download_counts get_counts(const struct dc_files_fill *f)
{
    struct download_counts now = {.wait_reason = ""};

    if (f->download) {
        now = download_get_counts(f->download);
        now.files = f->run.has_copy ? 0 : now.files;
    } else if (f->unpack) {
        now = layer_unpack_get_counts(f->unpack);
        now.written -= DC_MIN(now.written, f->run.resumed);
    }
    now.pulled += f->past.pulled;
    now.retries += f->past.retries;
    now.written = f->past.written + DC_MAX(now.written, f->run.written);
    now.files = f->past.files + DC_MAX(now.files, f->run.files);
    return now;
}

/* Closes the stopped download or the unpacker, and keeps its counters. */
static void close_transfer(struct dc_files_fill *f)
{
    const struct download_counts now = get_counts(f);

    f->past.pulled = now.pulled;
    f->past.retries = now.retries;
    f->run.written = now.written - f->past.written;
    f->run.files = now.files - f->past.files;
    download_close(dc_steal(f->download));
    layer_unpack_close(dc_steal(f->unpack));
    file_list_done(&f->run.copy);
}

static void start_checkpoint(struct dc_files_fill *f)
{
    struct resume_point of_copy = {0};

    download_get_resume_point(f->download, f->run.has_copy ? &of_copy : &f->staging.point);
    if (f->run.has_copy)
        f->staging.point.copy = of_copy.begun[0];
    f->saved = get_counts(f);
    start_task(f, staging_checkpoint);
}

/* Saves all progress and prepares for the next archive. */
static enum files_state start_next_layer(struct dc_files_fill *f)
{
    close_transfer(f);
    layer_entries_done(&f->layer);
    f->saved = f->past = get_counts(f);
    f->run = (struct layer_run){.resumed = f->run.blob ? 0 : f->staging.resumed_copy};
    start_task(f, staging_begin_layer);
    return FILES_NEXT_LAYER;
}

static bool is_checkpoint_due(const struct dc_files_fill *f)
{
    const struct download_counts now = get_counts(f);

    if (now.written >= f->saved.written + EARLY_CHECKPOINT_BYTES)
        return true;
    return (now.written > f->saved.written || now.files > f->saved.files) &&
           dc_clock_ns() - f->saved_ns >= CHECKPOINT_NS;
}

/* The storage is slower than the network. Reading on would pile up dirty pages. */
static bool is_checkpoint_overdue(const struct dc_files_fill *f)
{
    return f->task.run && dc_clock_ns() - f->task.started_ns >= CHECKPOINT_NS &&
           get_counts(f).written >= f->durable + UNSAVED_TOLERATED_BYTES;
}

/* --- State handlers. Each returns the next state, or its own state to wait or fail. --- */

/*
 * Computes the journal's ID. An earlier run can be resumed only for the same files, owner and
 * modes.
 */
static int compute_fill_id(const struct dc_files_fill *f, const char *url, const char *content,
                           char ret[DC_SHA256_HEX], struct dc_err *err)
{
    const struct file_meta *m = &f->staging.meta;
    dc_autofree char *text =
        dc_asprintf("%s\n%s %u %u %o %o%s", url, content, (unsigned)m->uid, (unsigned)m->gid,
                    (unsigned)m->file_mode, (unsigned)m->directory_mode,
                    f->listing.list.has_tar_layers && m->keeps_private_files
                        ? (m->keeps_private_directories ? " private" : " private files")
                        : "");

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "journal");
    return dc_sha256_hex(text, strlen(text), ret, err);
}

static int identify_fill(struct dc_files_fill *f, struct dc_err *err)
{
    struct lister *l = f->listing.lister;
    struct staging *s = &f->staging;

    s->resumes_fill = !l->is_single_file || web_file_can_resume(l);
    if (!l->is_single_file)
        return compute_fill_id(f, f->source.url, f->listing.digest, s->point.fill, err);
    s->resumes_older_fill = s->resumes_fill && web_file_is_identified_by_list(l);
    if (compute_fill_id(f, f->source.url, f->listing.digest, s->older_fill, err) != 0)
        return -1;
    return compute_fill_id(f, "", web_file_get_identity(l), s->point.fill, err);
}

static enum files_state list_files(struct dc_files_fill *f, struct dc_err *err)
{
    const struct file_list *list = &f->listing.list;
    const enum dc_pull got = listing_step(&f->listing, err);

    if (got != DC_PULL_END ||
        (list->n_archives == 0 && file_list_check_patterns(list, err) != 0) ||
        identify_fill(f, err) != 0)
        return FILES_LIST;
    f->known.total = list->bytes + list->archive_bytes;
    f->known.image = list->n_archives == 0 ? list->bytes : 0;
    f->known.files = list->n_archives == 0 ? list->files : 0;
    (void)snprintf(f->known.validator, sizeof f->known.validator, "%s", f->listing.validator);
    if (f->spec->max_bytes > 0 && list->bytes > f->spec->max_bytes) {
        (void)dc_fail(err, DC_NO_SPACE, 0,
                      "the files total %" PRIu64 " bytes, but the limit is %" PRIu64 " bytes",
                      list->bytes, f->spec->max_bytes);
        return FILES_LIST;
    }
    start_task(f, staging_prepare);
    return FILES_PREPARE;
}

/*
 * Returns the connection limit that fits the memory budget. Each connection needs about 700 KiB
 * of buffers.
 */
static unsigned count_connections(const struct dc_fill_spec *spec)
{
    const unsigned wanted = dc_connection_limit(spec->connections);
    const uint64_t affordable =
        spec->memory_bytes > 0 ? spec->memory_bytes / DC_MIB : FILES_CONNECTIONS_MAX;

    return (unsigned)DC_MIN((uint64_t)wanted, affordable);
}

static enum files_state await_preparation(struct dc_files_fill *f, struct dc_err *err)
{
    if (f->task.run)
        return FILES_PREPARE;
    (void)snprintf(f->known.format, sizeof f->known.format, FILES_FORMAT);
    if (f->staging.point.complete && f->staging.point.layers.n > 0)
        return FILES_NEXT_LAYER;
    if (f->staging.point.complete) {
        start_task(f, staging_publish);
        return FILES_PUBLISH;
    }
    const struct download_request request = {.list = &f->listing.list,
                                             .meta = &f->staging.meta,
                                             .point = &f->staging.point,
                                             .dir = f->staging.tree.root};
    return download_open(f->listing.lister, &request, &f->download, err) == 0 ? FILES_DOWNLOAD
                                                                              : FILES_PREPARE;
}

/*
 * Advances the download and starts checkpoints. Returns true once everything is written and no
 * task is running.
 */
static bool step_download(struct dc_files_fill *f, struct dc_err *err)
{
    if (is_checkpoint_overdue(f))
        return false;
    const enum dc_pull got = download_step(f->download, count_connections(f->spec), err);

    if (got == DC_PULL_WAIT && !f->task.run && is_checkpoint_due(f))
        start_checkpoint(f);
    return got == DC_PULL_END && !f->task.run;
}

/* Applies the size limits to a file whose size was not known in advance. */
static int check_growing_file(const struct dc_files_fill *f, struct dc_err *err)
{
    const uint64_t most =
        DC_MIN(f->spec->max_bytes > 0 ? f->spec->max_bytes : UINT64_MAX,
               f->spec->volume_bytes > 0 ? f->spec->volume_bytes : UINT64_MAX);

    return get_counts(f).pulled <= most
               ? 0
               : dc_fail(err, DC_NO_SPACE, 0,
                         "the file has more than %" PRIu64 " bytes; use a larger volume", most);
}

static enum files_state download_files(struct dc_files_fill *f, struct dc_err *err)
{
    const struct lister *l = f->listing.lister;

    if ((l->lacks_size && check_growing_file(f, err) != 0) || !step_download(f, err))
        return FILES_DOWNLOAD;
    if (l->lacks_size)
        f->known.total = f->known.image = get_counts(f).written;
    (void)download_stop(f->download);
    if (f->listing.list.n_archives > 0) {
        download_get_resume_point(f->download, &f->staging.point);
        return start_next_layer(f);
    }
    if (l->version[0] || l->is_single_file) {
        f->saved = download_get_counts(f->download);
        start_task(f, staging_publish);
        return FILES_PUBLISH;
    }
    start_checkpoint(f);
    f->access.version = f->listing.validator;
    if (listing_open(&f->again, &f->access, -1, err) != 0)
        return FILES_DOWNLOAD;
    f->again.list.only_counts = true;
    return FILES_LIST_AGAIN;
}

static enum files_state list_again(struct dc_files_fill *f, struct dc_err *err)
{
    if (listing_step(&f->again, err) != DC_PULL_END || f->task.run)
        return FILES_LIST_AGAIN;
    start_task(f, staging_publish);
    return FILES_PUBLISH;
}

/*
 * Checks the patterns and starts publishing. The source's files are known only after the last
 * layer.
 */
static enum files_state end_layers(struct dc_files_fill *f, struct dc_err *err)
{
    const struct merged_layers *l = &f->staging.point.layers;
    struct file_list all = f->listing.list;

    all.files = l->files;
    all.offered += l->offered;
    all.included |= l->included;
    all.excluded |= l->excluded;
    f->is_refused = file_list_check_patterns(&all, err) != 0;
    if (f->is_refused)
        return FILES_NEXT_LAYER;
    f->known.files = l->files;
    f->known.image = l->bytes;
    start_task(f, staging_publish);
    return FILES_PUBLISH;
}

static int open_copy(struct dc_files_fill *f, struct dc_err *err)
{
    static const struct file_meta meta = {
        .uid = (uid_t)-1, .gid = (gid_t)-1, .file_mode = 0600};
    const struct file_entry e = {.size = f->run.blob->bytes,
                                 .path = STAGING_COPY,
                                 .version = "",
                                 .digest = f->run.blob->digest};
    struct file_list *list = &f->run.copy;

    if (file_list_init(list, &(struct dc_source_spec){0}, -1, err) != 0 ||
        file_list_add(list, &e, err) != 0)
        return -1;
    const struct resume_point point = {
        .next = list->length, .begun[0] = f->staging.point.copy, .n_begun = 1};
    struct download_request request = {.list = list,
                                       .meta = &meta,
                                       .point = &point,
                                       .dir = f->staging.dir,
                                       .head_bytes = layer_prefetch_count_head(f->prefetch)};
    if (request.head_bytes > 0 &&
        layer_source_open(f->listing.lister, f->prefetch, f->run.blob, request.head_bytes,
                          &request.head, err) != 0)
        return -1;
    return download_open(f->listing.lister, &request, &f->download, err);
}

/* Returns what remains of a limit. Since 0 means unlimited, an exhausted limit gives 1. */
static uint64_t get_remaining_limit(uint64_t most, uint64_t used)
{
    return most == 0 ? 0 : most > used ? most - used : 1;
}

/* Tells the prefetcher which archive is next, and whether its copy has been begun. */
static int select_prefetched_layer(struct dc_files_fill *f, struct dc_err *err)
{
    const struct partial_file *copy = &f->staging.point.copy;
    const bool is_new =
        copy->n_gaps == 1 && copy->gaps[0].to - copy->gaps[0].from == f->run.blob->bytes;

    if (!f->prefetch && layer_prefetch_open(f->listing.lister, count_connections(f->spec),
                                            &f->prefetch, err) != 0)
        return -1;
    layer_prefetch_begin_layer(f->prefetch, f->run.blob, f->run.has_copy && !is_new);
    if (f->run.has_copy && copy->n_gaps == 0)
        layer_prefetch_end_download(f->prefetch);
    return 0;
}

static enum files_state begin_next_layer(struct dc_files_fill *f, struct dc_err *err)
{
    const struct file_list *list = &f->listing.list;
    const struct merged_layers *l = &f->staging.point.layers;

    if (f->task.run)
        return FILES_NEXT_LAYER;
    if (l->n == list->n_archives)
        return end_layers(f, err);
    f->run.blob = &list->archives[l->n];
    f->run.has_copy = f->staging.point.step == LAYER_COPY;
    if (select_prefetched_layer(f, err) != 0)
        return FILES_NEXT_LAYER;
    if (f->run.has_copy && f->staging.point.copy.n_gaps > 0)
        return open_copy(f, err) == 0 ? FILES_COPY : FILES_NEXT_LAYER;
    const uint64_t used = l->n > 0 ? l->bytes : list->bytes;
    const struct layer_request request = {
        .lister = f->listing.lister,
        .prefetch = f->prefetch,
        .blob = f->run.blob,
        .has_copy = f->run.has_copy,
        .entries = &f->layer,
        .choose = layer_entries_choose,
        .dir = f->staging.dir,
        .memory_bytes = f->spec->memory_bytes,
        .max_bytes = get_remaining_limit(f->spec->max_bytes, used),
        .room_bytes = get_remaining_limit(f->spec->volume_bytes, used)};
    if (layer_entries_init(&f->layer, list, &f->staging.meta, f->staging.dir, err) != 0 ||
        layer_unpack_open(&request, &f->unpack, err) != 0)
        return FILES_NEXT_LAYER;
    return FILES_UNPACK;
}

static enum files_state copy_layer(struct dc_files_fill *f, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (step_download(f, err)) {
        start_checkpoint(f);
        close_transfer(f);
        layer_prefetch_end_download(f->prefetch);
        return FILES_NEXT_LAYER;
    }
    if (err->kind != DC_OK)
        (void)dc_wrap(err, "layer %s", entry_path_show(f->run.blob->name, show));
    return FILES_COPY;
}

static enum files_state retry_layer(struct dc_files_fill *f, struct dc_err *err)
{
    (void)err;
    if ((f->download && !download_stop(f->download)) || f->task.run)
        return FILES_RETRY_LAYER;
    close_transfer(f);
    layer_entries_done(&f->layer);
    f->run.has_copy = false;
    if (!f->run.keeps_copy)
        f->staging.point.step = LAYER_STREAM;
    f->saved.written = f->durable;
    start_task(f, staging_begin_layer);
    return FILES_NEXT_LAYER;
}

static enum files_state unpack_layer(struct dc_files_fill *f, struct dc_err *err)
{
    if (layer_unpack_step(f->unpack, err) != DC_PULL_END)
        return FILES_UNPACK;
    close_transfer(f);
    f->saved = get_counts(f);
    start_task(f, accept_layer);
    return FILES_MERGE;
}

static enum files_state await_merge(struct dc_files_fill *f, struct dc_err *err)
{
    (void)err;
    return f->task.run ? FILES_MERGE : start_next_layer(f);
}

static enum files_state await_end(struct dc_files_fill *f, struct dc_err *err)
{
    (void)err;
    return f->task.run ? f->state : FILES_ENDED;
}

static const struct {
    enum files_state (*step)(struct dc_files_fill *f, struct dc_err *err);
    enum dc_fill_state shown;
} states[] = {
    [FILES_LIST] = {list_files, DC_FILL_OPENING},
    [FILES_PREPARE] = {await_preparation, DC_FILL_OPENING},
    [FILES_DOWNLOAD] = {download_files, DC_FILL_WRITING},
    [FILES_LIST_AGAIN] = {list_again, DC_FILL_FLUSHING},
    [FILES_NEXT_LAYER] = {begin_next_layer, DC_FILL_WRITING},
    [FILES_COPY] = {copy_layer, DC_FILL_WRITING},
    [FILES_RETRY_LAYER] = {retry_layer, DC_FILL_WRITING},
    [FILES_UNPACK] = {unpack_layer, DC_FILL_WRITING},
    [FILES_MERGE] = {await_merge, DC_FILL_WRITING},
    [FILES_PUBLISH] = {await_end, DC_FILL_FLUSHING},
    [FILES_CLEANUP] = {await_end, DC_FILL_FLUSHING},
    [FILES_ENDED] = {await_end, DC_FILL_ENDED},
};

static bool has_task_failed(const struct dc_files_fill *f)
{
    return !f->task.run && f->task.err.kind != DC_OK;
}

static enum dc_pull step_states(struct dc_files_fill *f, struct dc_err *err)
{
    while (!has_task_failed(f)) {
        const enum files_state before = f->state;

        f->state = states[before].step(f, err);
        if (err->kind != DC_OK)
            return DC_PULL_FAIL;
        if (f->state == before)
            return f->state == FILES_ENDED ? DC_PULL_END : DC_PULL_WAIT;
    }
    *err = f->task.err;
    return DC_PULL_FAIL;
}

/* Returns true if another attempt at the current archive may succeed after the error `why`. */
static bool give_up_optimisation(struct dc_files_fill *f, const struct dc_err *why)
{
    f->run.keeps_copy = f->state == FILES_UNPACK && why->kind == DC_NO_MEMORY;
    if (f->run.has_copy && why->kind == DC_NO_SPACE)
        return true;
    if ((f->state != FILES_COPY && f->state != FILES_UNPACK) || has_task_failed(f) ||
        !layer_prefetch_may_have_caused(f->prefetch, why))
        return false;
    layer_prefetch_stop(f->prefetch);
    return true;
}

enum dc_pull dc_files_fill_step(struct dc_files_fill *f, struct dc_err *err)
{
    enum dc_pull got = step_states(f, err);

    if (got == DC_PULL_FAIL && give_up_optimisation(f, err)) {
        dc_err_clear(err);
        if (!f->task.run)
            dc_err_clear(&f->task.err);
        f->state = FILES_RETRY_LAYER;
        got = step_states(f, err);
    }
    if (got == DC_PULL_FAIL && err->kind == DC_CORRUPT && f->access.checksum) {
        dc_err_clear(err);
        (void)dc_with_problem(err, CHECKSUM,
                              dc_fail(err, DC_CORRUPT, 0,
                                      "the file does not have the checksum %s",
                                      f->access.checksum));
        (void)dc_err_set_checksum_differs(err);
    }
    if (got == DC_PULL_WAIT && f->prefetch)
        layer_prefetch_step(f->prefetch, count_connections(f->spec));
    tree_detect_full_backend(f->staging.target.root, err);
    return got;
}

/*
 * Saves or discards the staged files after a failure. Never checkpoints after a failed task,
 * since a second flush would falsely report success.
 */
static void start_cleanup(struct dc_files_fill *f, const struct dc_err *why)
{
    const struct download_counts now =
        f->download ? download_get_counts(f->download) : f->saved;
    const bool has_progress = now.written > f->saved.written || now.files > f->saved.files;
    const bool is_wrong = why->kind == DC_CORRUPT || why->kind == DC_CHANGED;
    const bool is_useless = f->download && (is_wrong || !f->staging.resumes_fill ||
                                            f->staging.resumed_bytes + now.written == 0);

    if (f->staging.has_moved)
        return;
    if (!is_useless && has_progress && !has_task_failed(f))
        start_checkpoint(f);
    else if (is_useless || !f->staging.has_journal)
        start_task(f, staging_discard);
}

/*
 * Cleans up after a failure among the layers. Keeps merged layers and a downloaded archive
 * unless the source is unusable. A partly unpacked layer cannot be resumed and is removed.
 */
static void start_layer_cleanup(struct dc_files_fill *f, const struct dc_err *why)
{
    const bool is_wrong = f->is_refused || why->kind == DC_CORRUPT || why->kind == DC_CHANGED ||
                          why->kind == DC_BAD_INPUT || why->kind == DC_UNSUPPORTED;
    const bool has_copied =
        f->staging.point.step == LAYER_COPY && f->run.resumed + get_counts(f).written > 0;
    const bool is_empty =
        f->staging.point.layers.n == 0 && f->staging.list->files == 0 && !has_copied;
    const bool is_useless = is_wrong || is_empty || !f->staging.has_journal;

    if (!is_useless && f->state == FILES_COPY && !has_task_failed(f)) {
        start_checkpoint(f);
        return;
    }
    close_transfer(f);
    f->saved.written = f->durable;
    if (!f->staging.has_moved)
        start_task(f, is_useless ? staging_discard : staging_clear_layer);
}

bool dc_files_fill_abort(struct dc_files_fill *f, const struct dc_err *why)
{
    f->staging.stop = true;
    layer_prefetch_stop(f->prefetch);
    if ((f->download && !download_stop(f->download)) || f->task.run)
        return false;
    if (f->state != FILES_CLEANUP) {
        const bool has_layers = f->state >= FILES_NEXT_LAYER && f->state <= FILES_MERGE;

        (has_layers ? start_layer_cleanup : start_cleanup)(f, why);
        f->state = FILES_CLEANUP;
    }
    if (!f->task.run)
        f->state = FILES_ENDED;
    return f->state == FILES_ENDED;
}

bool dc_files_fill_may_be_mixed(const struct dc_files_fill *f, const struct dc_err *why)
{
    if (!f->download || !f->listing.lister->is_single_file || f->staging.has_journal)
        return false;
    if (why->kind == DC_CORRUPT &&
        (f->staging.resumed_bytes > 0 || get_counts(f).switched_mirror))
        return true;
    return why->kind == DC_CHANGED || web_file_may_be_mixed(f->listing.lister, why);
}

/* --- Progress reports --- */

static void report_unverified(uint64_t n, struct dc_fill_progress *p)
{
    p->files_unverified = n;
    if (n > 0)
        (void)snprintf(
            p->note, sizeof p->note,
            "%" PRIu64 " of %" PRIu64
            " files could not be compared with a checksum, because the store provides none",
            n, p->files);
}

void dc_files_fill_progress(const struct dc_files_fill *f, struct dc_fill_progress *p)
{
    struct download_counts now = get_counts(f);
    const char *waits =
        listing_get_wait_reason(f->state == FILES_LIST ? &f->listing : &f->again);

    layer_prefetch_add_counts(f->prefetch, &now);
    *p = f->known;
    p->state = states[f->state].shown;
    p->pulled = now.pulled;
    p->written = p->resumed + now.written;
    p->durable = p->resumed + f->durable;
    p->files_done += now.files;
    if (p->files > 0) /* Files replaced by later layers were counted more than once. */
        p->files_done = DC_MIN(p->files_done, p->files);
    p->retries = now.retries;
    p->connections = now.connections;
    (void)snprintf(p->waits, sizeof p->waits, "%s", waits[0] ? waits : now.wait_reason);
    report_unverified(now.unverified, p);
}

bool dc_files_fill_is_writing(const struct dc_files_fill *f)
{
    return f->task.run || get_counts(f).is_writing;
}

void dc_files_fill_limit(struct dc_files_fill *f, uint64_t bytes_per_s)
{
    f->source.bytes_per_s = bytes_per_s; /* Each new request takes the limit from the spec. */
    dc_http_set_rate_limit(f->access.http, bytes_per_s);
}

/* --- Starting and ending --- */

void dc_files_fill_close(struct dc_files_fill *f)
{
    if (!f)
        return;
    assert(!f->task.run);
    close_transfer(f);
    layer_prefetch_close(f->prefetch);
    layer_entries_done(&f->layer);
    listing_close(&f->again);
    listing_close(&f->listing);
    dc_http_free(f->access.http);
    staging_close(&f->staging);
    free(f);
}

static void close_fill_at(struct dc_files_fill **f)
{
    dc_files_fill_close(*f);
}

int dc_files_fill_open(struct dc_loop *loop, const struct dc_fill_spec *spec,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_files_fill **ret, struct dc_err *err)
{
    if (spec->target != DC_TARGET_DIRECTORY || spec->format)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "copying files requires a directory as the target, and no image format");
    DC_AUTO(close_fill_at) struct dc_files_fill *f = calloc(1, sizeof *f);
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    struct staging *s = &f->staging;
    s->dir = s->target.root = s->target.cached_dir = s->tree.root = s->tree.cached_dir = -1;
    s->list = &f->listing.list;
    s->volume_bytes = spec->volume_bytes;
    f->spec = spec;
    f->source = spec->source;
    if (file_meta_parse(spec, &s->meta, err) != 0 ||
        tree_open(spec->target_path, &s->target, err) != 0 ||
        listing_connect(loop, &f->source, waker, &f->access, err) != 0)
        return -1;
    dc_http_allow_threads(f->access.http, options->receive_threads, f->source.memory);
    f->access.version = spec->validator;
    f->access.checksum = spec->checksum;
    f->access.options.follows_change = options->follows_change;
    f->access.ranges = options->ranges;
    f->access.parallel_ranges = options->parallel_ranges;
    if (spec->retry_max_ms > 0)
        f->access.options.backoff.cap_ms = spec->retry_max_ms;
    if (listing_open(&f->listing, &f->access, s->target.root, err) != 0)
        return -1;
    *ret = dc_steal(f);
    return 0;
}
