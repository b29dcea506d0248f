// SPDX-License-Identifier: Apache-2.0
/* sandbox/requests.c - the parent's side of base/system/sandbox_broker.h. */
#include "sandbox/requests.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "archive/entry_metadata.h"
#include "archive/xattrs.h"
#include "base/system/files.h"
#include "base/system/memory.h"
#include "chain/names.h"
#include "fill/fill_spec.h"
#include "fill/journal.h"
#include "location/source_kinds.h"
#include "net/host_address.h"
#include "registry/reference.h"
#include "sink/sinks.h"
#include "source/sibling_file.h"

/* A fill needs one spill file, plus one for each of its at most three restarts. */
enum { SPILLS_MOST = 8 };

char *confine_find_source_path(const struct confine_job *job)
{
    const struct dc_source_spec *source = &job->spec.source;
    struct dc_err ignored = {0}; /* The child detects and reports the same error. */
    DC_AUTO(dc_location_done) struct dc_location location = {0};

    if (job->kind == CONFINE_TASK)
        return job->spec.target_path && !job->reads_directory ? strdup(job->spec.target_path)
                                                              : NULL;
    if (dc_source_has(source, DC_TRAIT_PATH))
        (void)dc_location_parse(source, &location, &ignored);
    return dc_steal(location.file);
}

void confine_requests_init(struct confine_requests *r, const struct confine_job *job,
                           struct confine_network *network)
{
    *r = (struct confine_requests){.job = job,
                                   .network = network,
                                   .source_path = confine_find_source_path(job),
                                   .source = -1,
                                   .source_folder = -1,
                                   .volume = {.root = -1, .held = -1},
                                   .target.fd = -1,
                                   .ring = -EACCES,
                                   .journal = DC_BUF(JOURNAL_TEXT_MOST)};
    if (confine_job_has_ring(job))
        r->ring = dc_sink_restricted_ring(&r->ring_params);
}

static void close_target(struct confine_requests *r)
{
    if (r->ring >= 0)
        (void)dc_sink_aim_ring(r->ring, -1);
    dc_target_close(&r->target);
}

/*
 * Reopening the target proves that the child has closed it. A device's O_EXCL claim and a
 * file's lock belong to the open file description. The child cannot drop them, and they last
 * while it has any descriptor, mapping or io_uring request for it. See open(2) and fcntl(2).
 */
int confine_requests_take_back_target(struct confine_requests *r, struct dc_err *err)
{
    close_target(r);
    if (r->touched && dc_target_open(&r->job->spec, true, &r->target, err) != 0)
        return -1;
    dc_target_close(&r->target);
    return 0;
}

void confine_requests_done(struct confine_requests *r)
{
    confine_inlet_close(&r->inlet);
    if (r->window)
        (void)munmap(r->window, sizeof *r->window);
    free(r->source_path);
    dc_close_at(&r->source);
    dc_close_at(&r->source_folder);
    tree_close(&r->volume);
    close_target(r);
    dc_close_at(&r->ring);
    dc_buf_free(&r->journal);
}

/* --- The source and the files that it references --- */

static int refuse(void)
{
    errno = EACCES;
    return -1;
}

/* O_NONBLOCK keeps open() from blocking on a FIFO. */
static int open_to_read(const char *path)
{
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
}

static int open_regular(const char *path)
{
    dc_autoclose int fd = open_to_read(path);
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return -1;
    return S_ISREG(st.st_mode) ? dc_steal_fd(&fd) : refuse();
}

static bool has_siblings(const struct confine_requests *r)
{
    const struct dc_source_spec *source = &r->job->spec.source;

    return r->source_path && dc_source_has(source, DC_TRAIT_PATH) &&
           dc_source_has(source, DC_TRAIT_SIBLINGS);
}

/* Returns the real path of a VMDK extent next to the source. The caller frees it. */
static char *locate_sibling(const struct confine_requests *r, const char *name,
                            struct dc_err *err)
{
    const struct dc_source_spec *source = &r->job->spec.source;

    if (has_siblings(r) && !confine_job_has_directory(r->job) && name[0] && name[0] != '.' &&
        !strchr(name, '/'))
        return source_sibling_locate(source, name, err);
    (void)dc_fail(err, DC_DENIED, 0, "%s is not a file beside the source", name);
    return NULL;
}

/*
 * Opens the source only once, because it may be inside the target directory, where the child
 * could replace it with a symbolic link.
 */
static int open_source_once(struct confine_requests *r, size_t folder_len)
{
    if (r->source < 0) {
        dc_autofree char *folder = dc_asprintf("%.*s.", (int)folder_len, r->source_path);

        dc_close_at(&r->source_folder);
        r->source_folder = folder ? open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
        r->source = open_to_read(r->source_path);
    }
    return r->source >= 0 ? fcntl(r->source, F_DUPFD_CLOEXEC, 0) : -1;
}

/*
 * Opens "NAME" or "../DIR/NAME" without following symbolic links, which the child may have
 * planted.
 */
static int open_chain_object(const struct confine_requests *r, const char *reference)
{
    const char *slash = strrchr(reference, '/');

    if (!slash)
        return dc_file_open_regular(r->source_folder, reference);
    dc_autofree char *name = strndup(reference, (size_t)(slash - reference));
    dc_autoclose int folder =
        name ? openat(r->source_folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
             : -1;
    return folder >= 0 ? dc_file_open_regular(folder, slash + 1) : -1;
}

static int open_source(struct confine_requests *r, const char *path)
{
    const bool makes_links = confine_job_has_directory(r->job);
    struct dc_err ignored = {0};

    if (!r->source_path)
        return refuse();
    const char *slash = strrchr(r->source_path, '/');
    const size_t folder = slash ? (size_t)(slash - r->source_path) + 1 : 0;
    if (strcmp(path, r->source_path) == 0)
        return makes_links ? open_source_once(r, folder) : open_to_read(path);
    if (!has_siblings(r) || strncmp(path, r->source_path, folder) != 0)
        return refuse();
    if (dc_chain_is_index(r->source_path)) {
        if (!dc_chain_is_reference(path + folder))
            return refuse();
        return makes_links ? open_chain_object(r, path + folder) : open_regular(path);
    }
    dc_autofree char *real = locate_sibling(r, path + folder, &ignored);
    return real ? open_regular(real) : refuse();
}

/*
 * Finds the disk in a mounted container image, and makes it the file that the child may open.
 */
static int find_disk(struct confine_requests *r, struct dc_err *err)
{
    if (!r->source_path &&
        dc_source_mounted_image_find(&r->job->spec.source, &r->source_path, err) != 0)
        return -1;
    int fd = confine_memory_file(r->source_path, strlen(r->source_path));
    return fd >= 0 ? fd : dc_fail(err, DC_NO_MEMORY, errno, "path of the disk");
}

/* --- The files of a volume --- */

int confine_pass_attribute(struct tree *directory, const char *entry,
                           struct confine_window *window, struct confine_answer *answer)
{
    char name[sizeof window->attribute];

    memcpy(name, window->attribute, sizeof name);
    name[sizeof name - 1] = '\0';
    const ssize_t len = attribute_read_below(directory, entry, name, window->value);
    answer->pulled.len = len < 0 ? 0 : (uint64_t)len;
    return len < 0 ? errno : 0;
}

static int get_attribute(struct confine_requests *r, const char *entry,
                         struct confine_answer *answer)
{
    struct dc_err err = {0};

    if (r->volume.root < 0 && tree_open(r->job->spec.target_path, &r->volume, &err) != 0)
        return err.sys ? err.sys : EIO;
    r->volume.crosses = true;
    return confine_pass_attribute(&r->volume, entry, r->window, answer);
}

/* --- The target --- */

/* Returns 0 or an errno value. */
static int set_attribute(const struct confine_requests *r, const char *entry, size_t size)
{
    char name[sizeof r->window->attribute];

    memcpy(name, r->window->attribute, sizeof name);
    name[sizeof name - 1] = '\0';
    return meta_set_privileged(r->job->spec.target_path, entry, name, r->window->value, size);
}

static int open_spill(struct confine_requests *r)
{
    const char *dir = r->job->spec.spill_dir;

    return r->spills++ < SPILLS_MOST ? dc_file_spill(dir ? dir : FILL_SPILL_DIR, r) : refuse();
}

/* Closes the target first, because a fill that starts over opens it again. */
static void open_target(struct confine_requests *r, bool keep, struct dc_err *err)
{
    close_target(r);
    if (dc_target_open(&r->job->spec, keep, &r->target, err) == 0)
        r->touched = true;
}

/* Registers the target with the child's io_uring. Returns 0 or an errno value. */
static int aim_ring(const struct confine_requests *r)
{
    const int sys = r->ring < 0 ? -r->ring : -dc_sink_aim_ring(r->ring, r->target.fd);
    struct dc_err why = {0};

    if (sys != 0 && r->job->spec.engine == DC_ENGINE_AUTO) {
        (void)dc_fail(&why, DC_UNSUPPORTED, sys, "set up a restricted io_uring");
        dc_sink_log_fallback(why.msg);
    }
    return sys;
}

/* --- The journal, which the parent stores without parsing it --- */

static int read_journal(struct confine_requests *r, struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (journal_read_text(r->job->spec.journal_path, &text, err) != 0 || !text)
        return -1;
    r->has_journal = true;
    int fd = confine_memory_file(text, strlen(text));
    return fd >= 0 ? fd : dc_fail(err, DC_NO_MEMORY, errno, "journal");
}

static void write_journal(struct confine_requests *r, struct dc_err *err)
{
    if (r->journal.failed || r->journal.len == 0)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "journal");
    else if (journal_write_text(r->job->spec.journal_path, r->journal.data, err) == 0)
        r->has_journal = true;
    dc_buf_reset(&r->journal);
}

/* --- Dispatching requests --- */

static bool is_machine(const struct confine_message *m)
{
    const union confine_ip *ip = &m->address.ip;
    const bool four = ip->any.sa_family == AF_INET;

    return (m->number ? dc_machine_gateway : dc_machine_has)(
        four ? AF_INET : AF_INET6,
        four ? (const uint8_t *)&ip->v4.sin_addr : ip->v6.sin6_addr.s6_addr);
}

static bool is_of_job(const struct confine_requests *r, uint32_t type)
{
    const bool fills = r->job->kind == CONFINE_FILL;
    const bool directory = confine_job_has_directory(r->job);

    switch (type) {
    case CONFINE_OPEN_SOURCE:
    case CONFINE_CHECK_SIBLING:
    case CONFINE_RESOLVE:
    case CONFINE_CONNECT:
    case CONFINE_IS_MACHINE:
    case CONFINE_AUTHORITIES:
        return true;
    case CONFINE_FIND_DISK:
        return dc_source_has(&r->job->spec.source, DC_TRAIT_MOUNTED);
    case CONFINE_OPEN_WINDOW:
        return (fills || r->job->reads_directory) && !r->window;
    case CONFINE_GET_ATTRIBUTE:
        return r->window && r->job->reads_directory;
    case CONFINE_OPEN_INPUT:
    case CONFINE_TASK_OUTPUT:
        return r->task.call;
    case CONFINE_QUESTION:
        return r->task.call && r->task.call->ask;
    case CONFINE_PULL:
    case CONFINE_SEEK:
        return r->window && confine_inlet_is_usable(&r->inlet);
    case CONFINE_SET_ATTRIBUTE:
        return r->window && directory && r->job->spec.target_path &&
               r->job->spec.source.compression;
    case CONFINE_COVER_MEMORY:
        return r->memory;
    case CONFINE_OPEN_SPILL:
        return fills;
    case CONFINE_OPEN_TARGET:
    case CONFINE_OPEN_RING:
    case CONFINE_SYNC_NAME:
        return fills && !directory && r->job->spec.target_path;
    case CONFINE_JOURNAL_PART:
    case CONFINE_READ_JOURNAL:
    case CONFINE_WRITE_JOURNAL:
    case CONFINE_REMOVE_JOURNAL:
        return fills && r->job->spec.journal_path;
    default:
        return false;
    }
}

/*
 * Returns a descriptor to send to the child, or -1 if there is none. Failures set errno or
 * `*err`, depending on the request.
 */
static int do_request(struct confine_requests *r, const struct confine_message *m,
                      struct confine_answer *answer, struct dc_err *err)
{
    switch (m->type) {
    case CONFINE_OPEN_SOURCE:
        return open_source(r, m->text);
    case CONFINE_CHECK_SIBLING:
        free(locate_sibling(r, m->text, err));
        return -1;
    case CONFINE_FIND_DISK:
        return find_disk(r, err);
    case CONFINE_OPEN_WINDOW:
        return confine_window_open(&r->window);
    case CONFINE_PULL:
        confine_inlet_pull(&r->inlet, m->range.len, r->window, &answer->pulled, err);
        return -1;
    case CONFINE_SEEK:
        (void)dc_stage_seek(&r->inlet.source->st, m->range.off, m->range.len, err);
        return -1;
    case CONFINE_SET_ATTRIBUTE:
        errno = set_attribute(r, m->text, m->number);
        return -1;
    case CONFINE_GET_ATTRIBUTE:
        errno = get_attribute(r, m->text, answer);
        return -1;
    case CONFINE_OPEN_INPUT:
        return confine_memory_file(r->task.call->input, r->task.call->input_len);
    case CONFINE_QUESTION:
        answer->yes = r->task.call->ask(r->task.call->arg, m->text, m->number);
        return -1;
    case CONFINE_COVER_MEMORY:
        answer->yes = r->memory->covers(r->memory, m->range.len);
        return -1;
    case CONFINE_OPEN_SPILL:
        return open_spill(r);
    case CONFINE_OPEN_TARGET:
        open_target(r, m->number != 0, err);
        answer->target = r->target;
        return -1;
    case CONFINE_OPEN_RING:
        answer->ring = r->ring_params;
        errno = aim_ring(r);
        return -1;
    case CONFINE_SYNC_NAME:
        (void)dc_target_sync_name(r->job->spec.target_path, err);
        return -1;
    case CONFINE_READ_JOURNAL:
        return read_journal(r, err);
    case CONFINE_WRITE_JOURNAL:
        write_journal(r, err);
        return -1;
    case CONFINE_REMOVE_JOURNAL:
        if (journal_remove(r->job->spec.journal_path, err) == 0)
            r->has_journal = false;
        return -1;
    case CONFINE_RESOLVE:
        return confine_network_resolve(r->network, &m->name, (int)m->number);
    case CONFINE_CONNECT:
        return confine_network_connect(r->network, &m->address);
    case CONFINE_IS_MACHINE:
        answer->yes = !r->network || is_machine(m);
        return -1;
    case CONFINE_AUTHORITIES:
        return r->network ? confine_authorities_open(m->number != 0) : refuse();
    default:
        return refuse();
    }
}

bool confine_requests_serve(struct confine_requests *r, const struct confine_message *m,
                            int socket)
{
    struct confine_answer answer;
    struct dc_err err = {0};

    if (!is_of_job(r, m->type))
        return false;
    if (m->type == CONFINE_TASK_OUTPUT)
        return dc_buf_add(r->task.output, m->text, m->number);
    if (m->type == CONFINE_JOURNAL_PART) {
        (void)dc_buf_adds(&r->journal, m->text); /* write_journal() reports a failure. */
        return true;
    }
    memset(&answer, 0, sizeof answer); /* Do not leak stack contents to the child. */
    dc_autoclose int fd = do_request(r, m, &answer, &err);
    answer.sys = fd < 0 ? errno : 0;
    confine_error_pack(&err, &answer.error);
    /* If the child has died, the next read detects that. */
    return confine_send(socket, &answer, sizeof answer,
                        m->type == CONFINE_OPEN_TARGET ? r->target.fd : fd) ||
           errno == EPIPE || errno == ECONNRESET;
}
