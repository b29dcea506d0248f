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
#include "archive/plain_files.h"
#include "archive/xattrs.h"
#include "base/system/files.h"
#include "base/system/memory.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "fill/fill_spec.h"
#include "fill/journal.h"
#include "fill/target_directory.h"
#include "location/source_kinds.h"
#include "net/host_address.h"
#include "registry/reference.h"
#include "sink/sinks.h"
#include "source/sibling_file.h"

char *sandbox_find_source_path(const struct sandbox_job *job)
{
    const struct dc_source_spec *source = &job->spec.source;
    struct dc_err ignored = {0}; /* The child detects and reports the same error. */
    DC_AUTO(dc_location_done) struct dc_location location = {0};

    if (job->kind == SANDBOX_TASK)
        return job->spec.target_path && !job->reads_directory ? strdup(job->spec.target_path)
                                                              : NULL;
    if (dc_source_has_trait(source, DC_TRAIT_PATH))
        (void)dc_location_parse(source, &location, &ignored);
    return dc_steal(location.file);
}

void sandbox_requests_init(struct sandbox_requests *r, const struct sandbox_job *job,
                           struct sandbox_network *network)
{
    *r = (struct sandbox_requests){.job = job,
                                   .network = network,
                                   .source_path = sandbox_find_source_path(job),
                                   .source = -1,
                                   .source_directory = -1,
                                   .volume = {.root = -1, .cached_dir = -1},
                                   .target.fd = -1,
                                   .ring = -EACCES,
                                   .journal = DC_BUF(JOURNAL_TEXT_MAX)};
    if (sandbox_job_has_ring(job))
        r->ring = dc_sink_create_restricted_ring(&r->ring_params);
}

static void close_target(struct sandbox_requests *r)
{
    if (r->ring >= 0)
        (void)dc_sink_set_ring_target(r->ring, -1);
    dc_target_close(&r->target);
}

/*
 * Reopening the target proves that the child has closed it. A device's O_EXCL claim and a
 * file's lock belong to the open file description. The child cannot drop them, and they last
 * while it has any descriptor, mapping or io_uring request for it. See open(2) and fcntl(2).
 */
int sandbox_requests_take_back_target(struct sandbox_requests *r, struct dc_err *err)
{
    close_target(r);
    if (r->touched && dc_target_open(&r->job->spec, true, &r->target, err) != 0)
        return -1;
    dc_target_close(&r->target);
    return 0;
}

void sandbox_requests_done(struct sandbox_requests *r)
{
    sandbox_fed_source_close(&r->inlet);
    if (r->window)
        (void)munmap(r->window, sizeof *r->window);
    free(r->source_path);
    dc_close_at(&r->source);
    dc_close_at(&r->source_directory);
    tree_close(&r->volume);
    close_target(r);
    dc_close_at(&r->ring);
    dc_buf_free(&r->journal);
}

/* --- The source and the files that it references --- */

static int deny_access(void)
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
    return S_ISREG(st.st_mode) ? dc_steal_fd(&fd) : deny_access();
}

static bool has_siblings(const struct sandbox_requests *r)
{
    const struct dc_source_spec *source = &r->job->spec.source;

    return r->source_path && dc_source_has_trait(source, DC_TRAIT_PATH) &&
           dc_source_has_trait(source, DC_TRAIT_SIBLINGS);
}

/* Returns the real path of a VMDK extent next to the source. The caller frees it. */
static char *locate_sibling(const struct sandbox_requests *r, const char *name,
                            struct dc_err *err)
{
    const struct dc_source_spec *source = &r->job->spec.source;

    if (has_siblings(r) && !sandbox_job_has_directory(r->job) && name[0] && name[0] != '.' &&
        !strchr(name, '/'))
        return source_sibling_locate(source, name, err);
    (void)dc_fail(err, DC_DENIED, 0, "%s is not a file next to the source", name);
    return NULL;
}

/*
 * Opens the source only once, because it may be inside the target directory, where the child
 * could replace it with a symbolic link.
 */
static int open_source_once(struct sandbox_requests *r, size_t directory_len)
{
    if (r->source < 0) {
        dc_autofree char *directory = dc_asprintf("%.*s.", (int)directory_len, r->source_path);

        dc_close_at(&r->source_directory);
        r->source_directory =
            directory ? open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
        r->source = open_to_read(r->source_path);
    }
    return r->source >= 0 ? fcntl(r->source, F_DUPFD_CLOEXEC, 0) : -1;
}

/*
 * Opens "NAME" or "../DIR/NAME" without following symbolic links, which the child may have
 * planted.
 */
static int open_chain_object(const struct sandbox_requests *r, const char *reference)
{
    const char *slash = strrchr(reference, '/');

    if (!slash)
        return dc_file_open_regular(r->source_directory, reference);
    dc_autofree char *name = strndup(reference, (size_t)(slash - reference));
    dc_autoclose int directory =
        name ? openat(r->source_directory, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
             : -1;
    return directory >= 0 ? dc_file_open_regular(directory, slash + 1) : -1;
}

static int open_source(struct sandbox_requests *r, const char *path)
{
    const bool makes_links = sandbox_job_has_directory(r->job);
    struct dc_err ignored = {0};

    if (r->job->has_channel)
        return fcntl(*r->task.call->channel, F_DUPFD_CLOEXEC, 0);
    if (!r->source_path)
        return deny_access();
    const char *slash = strrchr(r->source_path, '/');
    const size_t directory = slash ? (size_t)(slash - r->source_path) + 1 : 0;
    if (strcmp(path, r->source_path) == 0)
        return makes_links ? open_source_once(r, directory) : open_to_read(path);
    if (!has_siblings(r) || strncmp(path, r->source_path, directory) != 0)
        return deny_access();
    if (dc_chain_is_index(r->source_path)) {
        if (!dc_chain_is_reference(path + directory) &&
            strcmp(path + directory, DC_BACKUP_OWNER) != 0)
            return deny_access();
        return makes_links ? open_chain_object(r, path + directory) : open_regular(path);
    }
    dc_autofree char *real = locate_sibling(r, path + directory, &ignored);
    return real ? open_regular(real) : deny_access();
}

static int open_guarded_source(struct sandbox_requests *r, const char *path)
{
    dc_autoclose int fd = open_source(r, path);

    if (fd < 0)
        return -1;
    dc_fill_guard_check_input(r->guard, fd, path);
    return r->guard->err.kind == DC_OK ? dc_steal_fd(&fd) : deny_access();
}

/*
 * Finds the disk in a mounted container image, and makes it the file that the child may open.
 */
static int find_disk(struct sandbox_requests *r, struct dc_err *err)
{
    if (!r->source_path &&
        dc_source_mounted_image_find(&r->job->spec.source, &r->source_path, err) != 0)
        return -1;
    int fd = sandbox_create_memfd(r->source_path, strlen(r->source_path));
    return fd >= 0 ? fd : dc_fail(err, DC_NO_MEMORY, errno, "path of the disk");
}

/* --- The files of a volume --- */

static int read_attribute(struct tree *directory, const char *entry,
                          struct sandbox_shared_buffer *window, struct sandbox_response *answer)
{
    char name[sizeof window->attribute];

    memcpy(name, window->attribute, sizeof name);
    name[sizeof name - 1] = '\0';
    const ssize_t len = attribute_read_below(directory, entry, name, window->value);
    answer->pulled.len = len < 0 ? 0 : (uint64_t)len;
    return len < 0 ? errno : 0;
}

/* Works on a copy, because the child can change the shared buffer at any time. */
static void find_plain_files(struct tree *directory, struct sandbox_shared_buffer *window)
{
    struct dc_file_batch batch = window->batch;

    plain_files_find(directory, dc_clock_wall_ms() / 1000, &batch);
    memcpy(window->batch.keys, batch.keys, sizeof batch.keys);
}

int sandbox_serve_attributes(struct tree *directory, const struct sandbox_message *m,
                             struct sandbox_shared_buffer *window,
                             struct sandbox_response *answer)
{
    if (m->type == SANDBOX_GET_ATTRIBUTE)
        return read_attribute(directory, m->text, window, answer);
    find_plain_files(directory, window);
    return 0;
}

static int serve_volume_attributes(struct sandbox_requests *r, const struct sandbox_message *m,
                                   struct sandbox_response *answer)
{
    struct dc_err err = {0};

    if (r->volume.root < 0 && tree_open(r->job->spec.target_path, &r->volume, &err) != 0)
        return err.sys ? err.sys : EIO;
    r->volume.crosses_mounts = true;
    return sandbox_serve_attributes(&r->volume, m, r->window, answer);
}

/* --- The target --- */

/* Returns 0 or an errno value. Ordinary archives may set only ACLs in this way. */
static int set_attribute(const struct sandbox_requests *r, const char *entry, size_t size)
{
    char name[sizeof r->window->attribute];

    memcpy(name, r->window->attribute, sizeof name);
    name[sizeof name - 1] = '\0';
    if (!dc_fill_is_backup(&r->job->spec.source) && attribute_kind_of(name) != ATTRIBUTE_ACL)
        return EPERM;
    return meta_set_privileged(r->job->spec.target_path, entry, name, r->window->value, size);
}

static int open_spill(struct sandbox_requests *r)
{
    const char *dir = r->job->spec.spill_dir;

    return r->spills++ < SANDBOX_SPILLS_MAX
               ? dc_file_create_spill(dir ? dir : FILL_SPILL_DIR, r)
               : deny_access();
}

/* Closes the target first, because a fill that starts over opens it again. */
static void open_target(struct sandbox_requests *r, bool keep, struct dc_err *err)
{
    close_target(r);
    if (dc_fill_guard_open_target(r->guard, keep, &r->target, err) == 0)
        r->touched = true;
}

/* Registers the target with the child's io_uring. Returns 0 or an errno value. */
static int register_ring_target(const struct sandbox_requests *r)
{
    const int sys = r->ring < 0 ? -r->ring : -dc_sink_set_ring_target(r->ring, r->target.fd);
    struct dc_err why = {0};

    if (sys != 0 && r->job->spec.engine == DC_ENGINE_AUTO) {
        (void)dc_fail(&why, DC_UNSUPPORTED, sys, "set up a restricted io_uring");
        dc_sink_log_fallback(why.msg);
    }
    return sys;
}

/* --- The journal, which the parent stores without parsing it --- */

static int read_journal(struct sandbox_requests *r, struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (r->guard->err.kind != DC_OK) {
        *err = r->guard->err;
        return -1;
    }
    if (journal_read_text(r->job->spec.journal_path, &text, err) != 0 || !text)
        return -1;
    r->has_journal = true;
    int fd = sandbox_create_memfd(text, strlen(text));
    return fd >= 0 ? fd : dc_fail(err, DC_NO_MEMORY, errno, "journal");
}

static void write_journal(struct sandbox_requests *r, struct dc_err *err)
{
    if (r->journal.failed || r->journal.len == 0)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "journal");
    else if (journal_write_text(r->job->spec.journal_path, r->journal.data, err) == 0)
        r->has_journal = true;
    dc_buf_reset(&r->journal);
}

/* --- Dispatching requests --- */

static bool is_host_address(const struct sandbox_message *m)
{
    const union sandbox_ip *ip = &m->address.ip;
    const bool four = ip->any.sa_family == AF_INET;

    return (m->number ? dc_is_gateway_address : dc_is_host_address)(
        four ? AF_INET : AF_INET6,
        four ? (const uint8_t *)&ip->v4.sin_addr : ip->v6.sin6_addr.s6_addr);
}

static bool is_request_allowed(const struct sandbox_requests *r, uint32_t type)
{
    const bool fills = r->job->kind == SANDBOX_FILL;
    const bool directory = sandbox_job_has_directory(r->job);

    switch (type) {
    case SANDBOX_OPEN_SOURCE:
    case SANDBOX_CHECK_SIBLING:
    case SANDBOX_RESOLVE:
    case SANDBOX_CONNECT:
    case SANDBOX_IS_HOST_ADDRESS:
    case SANDBOX_CHECK_CONNECTION:
    case SANDBOX_OPEN_CA_BUNDLE:
        return true;
    case SANDBOX_FIND_DISK:
        return dc_source_has_trait(&r->job->spec.source, DC_TRAIT_MOUNTED);
    case SANDBOX_OPEN_SHARED_BUFFER:
        return (fills || r->job->reads_directory) && !r->window;
    case SANDBOX_GET_ATTRIBUTE:
    case SANDBOX_FIND_PLAIN_FILES:
        return r->window && r->job->reads_directory;
    case SANDBOX_OPEN_INPUT:
    case SANDBOX_TASK_OUTPUT:
        return r->task.call;
    case SANDBOX_QUESTION:
        return r->task.call && r->task.call->ask;
    case SANDBOX_PULL:
    case SANDBOX_SEEK:
        return r->window && sandbox_fed_source_is_usable(&r->inlet);
    case SANDBOX_SET_ATTRIBUTE:
        return r->window && directory && r->job->spec.target_path;
    case SANDBOX_RESERVE_MEMORY:
        return r->memory;
    case SANDBOX_OPEN_SPILL:
        return fills || r->job->reads_directory || r->job->has_channel;
    case SANDBOX_OPEN_TARGET:
    case SANDBOX_OPEN_RING:
    case SANDBOX_SYNC_NAME:
        return fills && !directory && r->job->spec.target_path;
    case SANDBOX_JOURNAL_PART:
    case SANDBOX_READ_JOURNAL:
    case SANDBOX_WRITE_JOURNAL:
    case SANDBOX_REMOVE_JOURNAL:
        return fills && r->job->spec.journal_path;
    default:
        return false;
    }
}

/*
 * Returns a descriptor to send to the child, or -1 if there is none. Failures set errno or
 * `*err`, depending on the request.
 */
static int do_request(struct sandbox_requests *r, const struct sandbox_message *m,
                      struct sandbox_response *answer, struct dc_err *err)
{
    switch (m->type) {
    case SANDBOX_OPEN_SOURCE:
        return open_guarded_source(r, m->text);
    case SANDBOX_CHECK_SIBLING:
        free(locate_sibling(r, m->text, err));
        return -1;
    case SANDBOX_FIND_DISK:
        return find_disk(r, err);
    case SANDBOX_OPEN_SHARED_BUFFER:
        return sandbox_shared_buffer_open(&r->window);
    case SANDBOX_PULL:
        sandbox_fed_source_read(&r->inlet, m->range.len, m->number != 0, r->window,
                                &answer->pulled, err);
        return -1;
    case SANDBOX_SEEK:
        (void)dc_stage_seek(&r->inlet.source->st, m->range.off, m->range.len, err);
        return -1;
    case SANDBOX_SET_ATTRIBUTE:
        errno = set_attribute(r, m->text, m->number);
        return -1;
    case SANDBOX_GET_ATTRIBUTE:
    case SANDBOX_FIND_PLAIN_FILES:
        errno = serve_volume_attributes(r, m, answer);
        return -1;
    case SANDBOX_OPEN_INPUT:
        return sandbox_create_memfd(r->task.call->input, r->task.call->input_len);
    case SANDBOX_QUESTION:
        answer->yes = r->task.call->ask(r->task.call->arg, m->text, m->number);
        return -1;
    case SANDBOX_RESERVE_MEMORY:
        answer->yes = r->memory->may_use(r->memory, m->range.len);
        return -1;
    case SANDBOX_OPEN_SPILL:
        return open_spill(r);
    case SANDBOX_OPEN_TARGET:
        open_target(r, m->number != 0, err);
        answer->target = r->target;
        return -1;
    case SANDBOX_OPEN_RING:
        answer->ring = r->ring_params;
        errno = register_ring_target(r);
        return -1;
    case SANDBOX_SYNC_NAME:
        (void)dc_target_sync_name(r->job->spec.target_path, err);
        return -1;
    case SANDBOX_READ_JOURNAL:
        return read_journal(r, err);
    case SANDBOX_WRITE_JOURNAL:
        write_journal(r, err);
        return -1;
    case SANDBOX_REMOVE_JOURNAL:
        if (journal_remove(r->job->spec.journal_path, err) == 0)
            r->has_journal = false;
        return -1;
    case SANDBOX_RESOLVE:
        return sandbox_network_resolve(r->network, &m->name, (int)m->number);
    case SANDBOX_CONNECT:
        return sandbox_network_connect(r->network, &m->address);
    case SANDBOX_IS_HOST_ADDRESS:
        answer->yes = !r->network || is_host_address(m);
        return -1;
    case SANDBOX_CHECK_CONNECTION:
        (void)sandbox_network_check_policies(r->network, &m->address, err);
        return -1;
    case SANDBOX_OPEN_CA_BUNDLE:
        return r->network ? sandbox_open_ca_bundle(m->number != 0) : deny_access();
    default:
        return deny_access();
    }
}

bool sandbox_requests_serve(struct sandbox_requests *r, const struct sandbox_message *m,
                            int socket)
{
    struct sandbox_response answer;
    struct dc_err err = {0};

    if (!is_request_allowed(r, m->type))
        return false;
    if (m->type == SANDBOX_TASK_OUTPUT)
        return dc_buf_add(r->task.output, m->text, m->number);
    if (m->type == SANDBOX_JOURNAL_PART) {
        (void)dc_buf_adds(&r->journal, m->text); /* write_journal() reports a failure. */
        return true;
    }
    memset(&answer, 0, sizeof answer); /* Do not leak stack contents to the child. */
    dc_autoclose int fd = do_request(r, m, &answer, &err);
    answer.sys = fd < 0 ? errno : 0;
    sandbox_error_pack(&err, &answer.error);
    /* If the child has died, the next read detects that. */
    return sandbox_send(socket, &answer, sizeof answer,
                        m->type == SANDBOX_OPEN_TARGET ? r->target.fd : fd) ||
           errno == EPIPE || errno == ECONNRESET;
}
