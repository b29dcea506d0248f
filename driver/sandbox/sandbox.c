// SPDX-License-Identifier: Apache-2.0
/* sandbox/sandbox.c - decides whether a job runs in a sandboxed child or in this process. */
#include "sandbox/sandbox.h"

#include <libgen.h>
#include <string.h>
#include <sys/vfs.h>

#include "base/err.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "location/source_kinds.h"
#include "net/loop.h"
#include "sandbox/supervisor.h"
#include "source/source.h"

/* --- Running without a sandbox --- */

static void on_in_process_progress(void *arg, const struct dc_fill_progress *progress)
{
    const struct dc_sandboxed *c = arg;

    if (c->fill_events.progress)
        c->fill_events.progress(c->fill_events.arg, progress);
}

static void on_in_process_fill_done(void *arg, const struct dc_fill_progress *progress,
                                    const struct dc_err *err)
{
    const struct dc_fill_events events = ((struct dc_sandboxed *)arg)->fill_events;

    free(arg);
    events.done(events.arg, progress, err);
}

static void on_in_process_probe_done(void *arg, const struct dc_source_info *info,
                                     const struct dc_err *err)
{
    const struct dc_probe_events events = ((struct dc_sandboxed *)arg)->probe_events;

    free(arg);
    events.done(events.arg, info, err);
}

static int start_in_process(struct dc_sandboxed *c, const struct sandbox_job *job,
                            struct dc_err *err)
{
    const struct dc_fill_events filling = {on_in_process_progress, on_in_process_fill_done, c};
    const struct dc_probe_events probing = {on_in_process_probe_done, c};

    /* The caller handles these kinds itself. */
    if (job->kind == SANDBOX_CHECK || job->kind == SANDBOX_TASK)
        return 0;
    if (job->kind == SANDBOX_FILL)
        return dc_fill_start(c->loop, &job->spec, &filling, &c->own_fill, err);
    if (dc_probe_start(c->loop, &job->spec.source, &probing, &c->own_probe, err) != 0)
        return -1;
    if (c->version)
        dc_probe_request_version(c->own_probe, c->version);
    return 0;
}

/* --- Starting a job --- */

/*
 * Returns the traits of the file system that contains `path`, or its parent if `path` does not
 * exist.
 */
static unsigned find_traits(const char *path)
{
    dc_autofree char *copy = path ? strdup(path) : NULL;
    struct statfs fs;

    return copy && (statfs(copy, &fs) == 0 || statfs(dirname(copy), &fs) == 0)
               ? dc_fs_traits(&fs)
               : DC_FS_LOCAL;
}

/*
 * Decides whether the child must keep its user ID. An open descriptor is not always enough:
 * FUSE denies fstat(2) and ftruncate(2) to other users, and NFS checks the caller of
 * fallocate(2).
 */
static void choose_user(struct sandbox_job *job)
{
    const struct dc_fill_spec *spec = &job->spec;
    dc_autofree char *source_path = sandbox_find_source_path(job);
    const unsigned of_target =
        find_traits(spec->target == DC_TARGET_FILE ? spec->target_path : NULL);
    const unsigned of_source = find_traits(source_path),
                   of_spill = find_traits(spec->spill_dir);

    job->keeps_user = ((of_target | of_source | of_spill) & DC_FS_ONE_USER) ||
                      (dc_source_has_trait(&spec->source, DC_TRAIT_PIPE) &&
                       dc_fs_has_trait(spec->source.fd, DC_FS_ONE_USER));
    job->keeps_fsuid = !(of_target & of_source & of_spill & DC_FS_LOCAL);
}

/*
 * Returns true if the fill parses untrusted data. Blank disks and byte-for-byte clones do not.
 */
static bool parses_untrusted_data(const struct dc_fill_spec *spec)
{
    return spec->target == DC_TARGET_DIRECTORY ||
           !dc_source_has_trait(&spec->source, DC_TRAIT_ZEROS | DC_TRAIT_VOLUME);
}

static bool can_share(const struct sandbox_job *job)
{
    return job->kind == SANDBOX_FILL && dc_source_has_trait(&job->spec.source, DC_TRAIT_WEB) &&
           !sandbox_job_has_directory(job) && !job->has_credentials &&
           job->spec.engine != DC_ENGINE_URING;
}

static int choose_and_start(struct dc_sandboxed *c, const struct dc_sandbox_options *options,
                            struct sandbox_job *job, struct dc_err *err)
{
    job->required = sandbox_get_required_parts(options->mode);
    job->debug = dc_log_threshold() == DC_LOG_DEBUG;
    job->parent = getpid();
    job->asks_for_memory = job->spec.source.memory != NULL;
    job->has_credentials = job->kind != SANDBOX_PROBE &&
                           dc_temporary_credentials_version(job->spec.source.login) > 0;
    job->shares_download = options->group && can_share(job);
    c->credentials = job->has_credentials ? job->spec.source.login : NULL;
    if (options->mode == DC_SANDBOXING_OFF || !parses_untrusted_data(&job->spec))
        return start_in_process(c, job, err);
    if (dc_kind_check(job->spec.source.kind, err) != 0)
        return -1;
    choose_user(job);
    const bool is_safe =
        job->kind != SANDBOX_FILL || dc_fill_guard_take(&c->guard, &job->spec) == 0;
    if (!is_safe)
        *err = c->guard.err;
    else if (sandbox_supervise(c, job, options, err) == 0)
        return 0;
    dc_fill_guard_release(&c->guard);
    if (!is_safe || sandbox_check_in_process_fallback(job, err) != 0)
        return -1;
    return start_in_process(c, job, err);
}

int sandbox_start_job(const struct dc_sandboxed *begun,
                      const struct dc_sandbox_options *options, struct sandbox_job *job,
                      struct dc_sandboxed **ret, struct dc_err *err)
{
    dc_autofree struct dc_sandboxed *c = malloc(sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    *c = *begun;
    if (choose_and_start(c, options, job, err) != 0)
        return -1;
    *ret = dc_steal(c);
    return 0;
}

int dc_sandboxed_fill_start(struct dc_loop *loop, const struct dc_sandbox_options *options,
                            const struct dc_fill_spec *spec,
                            const struct dc_fill_events *events, struct dc_sandboxed **ret,
                            struct dc_err *err)
{
    const struct dc_sandboxed begun = {.loop = loop, .fill_events = *events};
    struct sandbox_job job = {.kind = SANDBOX_FILL, .spec = *spec};

    job.spec.in_place = true; /* The child can open nothing but the target. */
    return sandbox_start_job(&begun, options, &job, ret, err);
}

int dc_sandboxed_probe_start(struct dc_loop *loop, const struct dc_sandbox_options *options,
                             const struct dc_source_spec *spec,
                             const struct dc_probe_events *events, char *ret_version,
                             struct dc_sandboxed **ret, struct dc_err *err)
{
    const struct dc_sandboxed begun = {
        .loop = loop, .probe_events = *events, .version = ret_version};
    struct sandbox_job job = {
        .kind = SANDBOX_PROBE, .spec.source = *spec, .asks_version = ret_version != NULL};

    return sandbox_start_job(&begun, options, &job, ret, err);
}

/* --- Controlling a running job --- */

void dc_sandboxed_add_replaced(struct dc_sandboxed *c, const char *path)
{
    dc_fill_guard_add_replaced(c->own_fill ? dc_fill_get_guard(c->own_fill) : &c->guard, path);
}

void dc_sandboxed_set_limits(struct dc_sandboxed *c, uint64_t bytes_per_s, unsigned connections)
{
    if (!c->own_fill) {
        sandbox_send_limits(c, bytes_per_s, connections);
        return;
    }
    dc_fill_limit(c->own_fill, bytes_per_s);
    dc_fill_allow_connections(c->own_fill, connections);
}

void dc_sandboxed_cancel(struct dc_sandboxed *c)
{
    if (c->own_fill) {
        dc_fill_cancel(c->own_fill);
    } else if (c->own_probe) {
        dc_probe_cancel(c->own_probe);
        free(c);
    } else if (c->fill_events.done) {
        sandbox_send_cancel(c);
    } else {
        sandbox_abandon(c);
    }
}

/* --- Checking sandbox support --- */

struct sandbox_check {
    struct dc_loop *loop;
    struct dc_err *err;
};

static void on_checked(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    const struct sandbox_check *check = arg;

    (void)info;
    *check->err = *err;
    dc_loop_stop(check->loop);
}

static int run_check(const struct dc_sandbox_options *options, unsigned *ret_missing,
                     struct dc_err *err)
{
    struct sandbox_job job = {.kind = SANDBOX_CHECK, .spec.source.kind = DC_SOURCE_FILE};
    struct sandbox_check check = {.err = err};
    struct dc_sandboxed *c = NULL;

    *ret_missing = SANDBOX_ALL_PARTS;
    if (options->mode == DC_SANDBOXING_OFF)
        return 0;
    if (dc_loop_new(&check.loop, err) != 0)
        return -1;
    const struct dc_sandboxed begun = {
        .loop = check.loop, .probe_events = {on_checked, &check}, .missing = ret_missing};
    if (sandbox_start_job(&begun, options, &job, &c, err) == 0) {
        if (!c->child) /* This host cannot start a child. */
            free(c);
        else if (dc_loop_run(check.loop, err) != 0)
            sandbox_abandon(c);
    }
    dc_loop_free(check.loop);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_sandbox_check(const struct dc_sandbox_options *options, unsigned *ret_missing,
                     struct dc_err *err)
{
    const int rc = run_check(options, ret_missing, err);

    sandbox_set_missing(*ret_missing);
    if (options->mode != DC_SANDBOXING_ESSENTIAL ||
        dc_err_problem(err) != DC_PROBLEM_NEEDS_WORKER)
        return rc;
    dc_log_err(DC_LOG_WARN, "confine", "the agent leaves its jobs to worker pods", err, NULL);
    dc_err_clear(err);
    return 0;
}

unsigned dc_sandbox_find_refusal(const struct dc_sandbox_options *options)
{
    const unsigned needed =
        sandbox_get_required_parts(options->mode) & DC_SANDBOX_ESSENTIAL_PARTS;
    struct dc_err ignored = {0};
    unsigned missing = dc_sandbox_get_missing();

    if (missing & needed)
        (void)dc_sandbox_check(options, &missing, &ignored);
    return missing & needed;
}
