// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child_broker.c - the child's side of base/system/sandbox_broker.h. Each call becomes
 * a request to the parent.
 *
 * libcurl has no callbacks that replace name resolution or connecting, so this file overrides
 * getaddrinfo() and connect(). Outside the sandbox, both forward to the C library.
 */
#include "sandbox/child_broker.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "location/spec_fields.h"
#include "source/source.h"

/* --- Messages. The child exits if its parent is gone. --- */

void sandbox_notify_parent(const struct sandbox_message *m)
{
    while (send(SANDBOX_FD_REQUESTS, m, sizeof *m, MSG_NOSIGNAL) < 0) {
        if (errno != EINTR)
            _exit(EXIT_FAILURE);
    }
}

int sandbox_ask_parent(const struct sandbox_message *m, struct sandbox_response *ret)
{
    static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;
    int fd;

    pthread_mutex_lock(&one_at_a_time);
    sandbox_notify_parent(m);
    const ssize_t got = sandbox_receive(SANDBOX_FD_REQUESTS, ret, sizeof *ret, &fd);
    pthread_mutex_unlock(&one_at_a_time);
    if (got != (ssize_t)sizeof *ret)
        _exit(EXIT_FAILURE);
    errno = ret->sys;
    return fd;
}

static int ask_for_descriptor(const struct sandbox_message *m)
{
    struct sandbox_response answer;

    return sandbox_ask_parent(m, &answer);
}

static int take_error(const struct sandbox_response *answer, struct dc_err *err)
{
    if (answer->error.kind == DC_OK)
        return 0;
    sandbox_error_unpack(&answer->error, err);
    return -1;
}

static int send_request(const struct sandbox_message *m, struct dc_err *err)
{
    struct sandbox_response answer;

    (void)sandbox_ask_parent(m, &answer);
    return take_error(&answer, err);
}

static bool put_text(char *to, size_t size, const char *text)
{
    return (size_t)snprintf(to, size, "%s", text) < size;
}

char *sandbox_read_memory_file(int fd, size_t *ret_len)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return NULL;
    *ret_len = (size_t)st.st_size;
    dc_autofree char *bytes = calloc(1, *ret_len + 1);
    return bytes && dc_file_read_at(fd, bytes, *ret_len, 0) == *ret_len ? dc_steal(bytes)
                                                                        : NULL;
}

/* --- Matching requests to fills --- */

static pthread_mutex_t specs_lock = PTHREAD_MUTEX_INITIALIZER;
static const struct dc_fill_spec *specs[SANDBOX_JOBS_MAX + 1];

void sandbox_broker_set_fill(unsigned job, const struct dc_fill_spec *spec)
{
    pthread_mutex_lock(&specs_lock);
    specs[job] = spec;
    pthread_mutex_unlock(&specs_lock);
}

/* Creates a message for the fill whose target or journal is `path`. */
static struct sandbox_message begin_message(enum sandbox_type type, const char *path)
{
    struct sandbox_message m = {.type = type};

    pthread_mutex_lock(&specs_lock);
    for (unsigned i = 1; i < DC_LEN(specs) && m.job == 0; i++) {
        if (specs[i] && (dc_is_same_text(path, specs[i]->target_path) ||
                         dc_is_same_text(path, specs[i]->journal_path)))
            m.job = i;
    }
    pthread_mutex_unlock(&specs_lock);
    return m;
}

/* --- base/system/sandbox_broker.h --- */

static int open_source(const char *path)
{
    struct sandbox_message m = {.type = SANDBOX_OPEN_SOURCE};

    if (put_text(m.text, sizeof m.text, path))
        return ask_for_descriptor(&m);
    errno = ENAMETOOLONG;
    return -1;
}

static int check_sibling(const char *name, struct dc_err *err)
{
    struct sandbox_message m = {.type = SANDBOX_CHECK_SIBLING};

    /* A truncated name is still too long to match any file. */
    (void)put_text(m.text, sizeof m.text, name);
    return send_request(&m, err);
}

static int open_spill(void)
{
    return ask_for_descriptor(&(struct sandbox_message){.type = SANDBOX_OPEN_SPILL});
}

static int open_ring(struct io_uring_params *ret)
{
    struct sandbox_response answer;

    (void)sandbox_ask_parent(&(struct sandbox_message){.type = SANDBOX_OPEN_RING}, &answer);
    *ret = answer.ring;
    return answer.sys == 0 ? fcntl(SANDBOX_FD_RING, F_DUPFD_CLOEXEC, 0) : -1;
}

static int open_connection(const struct sockaddr *to, socklen_t len)
{
    struct sandbox_message m = {.type = SANDBOX_CONNECT};

    memcpy(&m.address, to, DC_MIN(len, sizeof m.address));
    return ask_for_descriptor(&m);
}

static int open_target(const char *path, bool keep, struct dc_target *ret, struct dc_err *err)
{
    struct sandbox_message m = begin_message(SANDBOX_OPEN_TARGET, path);
    struct sandbox_response answer;

    m.number = keep;
    int fd = sandbox_ask_parent(&m, &answer);
    if (take_error(&answer, err) != 0)
        return -1;
    *ret = answer.target;
    ret->fd = fd;
    return 0;
}

static int sync_target_name(const char *path, struct dc_err *err)
{
    const struct sandbox_message m = begin_message(SANDBOX_SYNC_NAME, path);

    return send_request(&m, err);
}

/* Requests a string, which the caller frees. `*ret` is NULL if the parent returns none. */
static int ask_for_text(const struct sandbox_message *m, char **ret, struct dc_err *err)
{
    struct sandbox_response answer;
    dc_autoclose int fd = sandbox_ask_parent(m, &answer);
    size_t len;

    if (take_error(&answer, err) != 0)
        return -1;
    *ret = fd >= 0 ? sandbox_read_memory_file(fd, &len) : NULL;
    return fd < 0 || *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "response of the parent process");
}

static int read_journal(const char *path, char **ret, struct dc_err *err)
{
    const struct sandbox_message m = begin_message(SANDBOX_READ_JOURNAL, path);

    return ask_for_text(&m, ret, err);
}

static int find_disk(char **ret, struct dc_err *err)
{
    return ask_for_text(&(struct sandbox_message){.type = SANDBOX_FIND_DISK}, ret, err);
}

static int write_journal(const char *path, const char *text, struct dc_err *err)
{
    struct sandbox_message m = begin_message(SANDBOX_JOURNAL_PART, path);

    for (size_t len; *text; text += len) {
        len = strnlen(text, sizeof m.text - 1);
        memcpy(m.text, text, len);
        m.text[len] = '\0';
        sandbox_notify_parent(&m);
    }
    m.type = SANDBOX_WRITE_JOURNAL;
    return send_request(&m, err);
}

static int remove_journal(const char *path, struct dc_err *err)
{
    const struct sandbox_message m = begin_message(SANDBOX_REMOVE_JOURNAL, path);

    return send_request(&m, err);
}

static bool is_host_address(bool gateway, int family, const uint8_t *address)
{
    struct sandbox_message m = {.type = SANDBOX_IS_HOST_ADDRESS, .number = gateway};
    struct sandbox_response answer;

    m.address.ip.any.sa_family = (sa_family_t)family;
    if (family == AF_INET)
        memcpy(&m.address.ip.v4.sin_addr, address, sizeof m.address.ip.v4.sin_addr);
    else
        memcpy(&m.address.ip.v6.sin6_addr, address, sizeof m.address.ip.v6.sin6_addr);
    (void)sandbox_ask_parent(&m, &answer);
    return answer.yes;
}

static int check_connection(const struct sockaddr *to, struct dc_err *err)
{
    struct sandbox_message m = {.type = SANDBOX_CHECK_CONNECTION};

    memcpy(&m.address, to,
           to->sa_family == AF_INET ? sizeof m.address.ip.v4 : sizeof m.address.ip.v6);
    return send_request(&m, err);
}

/* The result can be cached, because a child has one source and so `of_curl` never changes. */
static const char *get_authorities(bool of_curl)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static const char *pem;
    const struct sandbox_message m = {.type = SANDBOX_OPEN_CA_BUNDLE, .number = of_curl};
    size_t len;

    pthread_mutex_lock(&lock);
    dc_autoclose int fd = pem ? -1 : ask_for_descriptor(&m);
    if (fd >= 0)
        pem = sandbox_read_memory_file(fd, &len);
    const char *known = pem;
    pthread_mutex_unlock(&lock);
    return known;
}

struct sandbox_shared_buffer *sandbox_get_shared_buffer(void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct sandbox_shared_buffer *window;
    static bool asked;

    pthread_mutex_lock(&lock);
    dc_autoclose int fd =
        asked
            ? -1
            : ask_for_descriptor(&(struct sandbox_message){.type = SANDBOX_OPEN_SHARED_BUFFER});
    void *at = fd < 0 ? MAP_FAILED
                      : mmap(NULL, sizeof *window, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (at != MAP_FAILED)
        window = at;
    asked = true;
    struct sandbox_shared_buffer *known = window;
    pthread_mutex_unlock(&lock);
    return known;
}

static int set_attribute(const char *entry, const char *name, const void *value, size_t size)
{
    struct sandbox_message m = {.type = SANDBOX_SET_ATTRIBUTE, .number = (uint32_t)size};
    struct sandbox_shared_buffer *window = sandbox_get_shared_buffer();
    struct sandbox_response answer;

    if (!window)
        return ENOMEM;
    if (size > sizeof window->value)
        return E2BIG;
    if (!put_text(window->attribute, sizeof window->attribute, name) ||
        !put_text(m.text, sizeof m.text, entry))
        return ERANGE;
    if (size > 0)
        memcpy(window->value, value, size);
    (void)sandbox_ask_parent(&m, &answer);
    return answer.sys;
}

static ssize_t fetch_attribute(const char *entry, const char *name, char ret[XATTR_SIZE_MAX])
{
    struct sandbox_message m = {.type = SANDBOX_GET_ATTRIBUTE};
    struct sandbox_shared_buffer *window = sandbox_get_shared_buffer();
    struct sandbox_response answer;

    if (!window) {
        errno = ENOMEM;
        return -1;
    }
    if (!put_text(window->attribute, sizeof window->attribute, name) ||
        !put_text(m.text, sizeof m.text, entry)) {
        errno = ERANGE;
        return -1;
    }
    (void)sandbox_ask_parent(&m, &answer);
    memcpy(ret, window->value, answer.pulled.len);
    return answer.sys == 0 ? (ssize_t)answer.pulled.len : -1;
}

/* Serialises use of the shared buffer, because a push reads its tree from two threads. */
static pthread_mutex_t attributes_lock = PTHREAD_MUTEX_INITIALIZER;

static ssize_t get_attribute(const char *entry, const char *name, char ret[XATTR_SIZE_MAX])
{
    pthread_mutex_lock(&attributes_lock);
    const ssize_t len = fetch_attribute(entry, name, ret);
    pthread_mutex_unlock(&attributes_lock);
    return len;
}

static void find_plain_files(struct dc_file_batch *batch)
{
    const struct sandbox_message m = {.type = SANDBOX_FIND_PLAIN_FILES};
    struct sandbox_shared_buffer *window = sandbox_get_shared_buffer();
    struct sandbox_response answer;

    if (!window)
        return;
    pthread_mutex_lock(&attributes_lock);
    window->batch = *batch;
    (void)sandbox_ask_parent(&m, &answer);
    memcpy(batch->keys, window->batch.keys, sizeof batch->keys);
    pthread_mutex_unlock(&attributes_lock);
}

/* --- Proxy for the parent's fed source (see fed_source_proxy.c), one per child --- */

static struct {
    struct dc_source src;
    const struct sandbox_shared_buffer *window;
    struct dc_waker waker; /* `waker.wake` is NULL while the source is closed. */
} inlet;

static enum dc_pull pull_inlet(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    const struct sandbox_message m = {
        .type = SANDBOX_PULL, .number = span->whole_holes, .range.len = span->cap};
    struct sandbox_response answer;
    const struct sandbox_pulled *p = &answer.pulled;

    (void)st;
    (void)sandbox_ask_parent(&m, &answer);
    if (take_error(&answer, err) != 0)
        return DC_PULL_FAIL;
    if (p->known) { /* The pipeline fills in the other fields of `info`. */
        inlet.src.has_info = true;
        inlet.src.info.served_bytes = p->info.served_bytes;
        inlet.src.info.seekable = p->info.seekable;
        memcpy(inlet.src.info.validator, p->info.validator, sizeof p->info.validator);
    }
    if (p->got != DC_PULL_SPAN)
        return p->got;
    span->kind = p->kind;
    span->off = p->off;
    span->len = p->len;
    if (p->kind == DC_SPAN_DATA)
        memcpy(span->buf, inlet.window->pulled, p->len);
    inlet.src.pulled += p->len;
    return DC_PULL_SPAN;
}

static int seek_inlet(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    (void)st;
    if (off > INT64_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek past the end of the source");
    return send_request(&(struct sandbox_message){.type = SANDBOX_SEEK, .range = {off, len}},
                        err);
}

static void close_inlet(struct dc_stage *st)
{
    (void)st;
    inlet.waker.wake = NULL;
}

static int open_inlet(const char *name, const struct dc_waker *waker, struct dc_source **ret,
                      struct dc_err *err)
{
    static struct dc_stage_ops ops = {
        .pull = pull_inlet, .seek = seek_inlet, .close = close_inlet};

    inlet.window = sandbox_get_shared_buffer();
    if (!inlet.window)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffer of an upload");
    ops.name = name;
    inlet.src = (struct dc_source){.st.ops = &ops};
    inlet.waker = *waker;
    *ret = &inlet.src;
    return 0;
}

void sandbox_broker_wake_fed_source(void)
{
    if (inlet.waker.wake)
        inlet.waker.wake(inlet.waker.arg);
}

const struct dc_broker sandbox_broker = {
    .open_inlet = open_inlet,
    .find_disk = find_disk,
    .set_attribute = set_attribute,
    .get_attribute = get_attribute,
    .find_plain_files = find_plain_files,
    .open_source = open_source,
    .open_spill = open_spill,
    .open_ring = open_ring,
    .connect = open_connection,
    .check_sibling = check_sibling,
    .open_target = open_target,
    .sync_target_name = sync_target_name,
    .read_journal = read_journal,
    .write_journal = write_journal,
    .remove_journal = remove_journal,
    .is_host_address = is_host_address,
    .check_connection = check_connection,
    .get_default_cas = get_authorities,
};

/* --- Overrides of C library functions --- */

/*
 * Exports an override to shared libraries. The overrides' parameter names match glibc's
 * headers.
 */
#define EXPORTED __attribute__((visibility("default")))

/*
 * Builds a list that glibc's freeaddrinfo() can free: each entry and its address are one
 * allocation.
 */
static int list_addresses(const struct sandbox_resolved *found, struct addrinfo **ret)
{
    struct addrinfo *list = NULL;

    for (uint32_t i = found->n; i-- > 0;) {
        const union sandbox_ip *ip = &found->address[i];
        struct addrinfo *entry = malloc(sizeof *entry + sizeof *ip);

        if (!entry) {
            freeaddrinfo(list);
            return EAI_MEMORY;
        }
        *entry = (struct addrinfo){.ai_family = ip->any.sa_family,
                                   .ai_socktype = SOCK_STREAM,
                                   .ai_protocol = IPPROTO_TCP,
                                   .ai_addrlen = ip->any.sa_family == AF_INET ? sizeof ip->v4
                                                                              : sizeof ip->v6,
                                   .ai_addr = memcpy(entry + 1, ip, sizeof *ip),
                                   .ai_next = list};
        list = entry;
    }
    *ret = list;
    return 0;
}

/*
 * Always resolves both IPv4 and IPv6. libcurl would request only IPv4, because the sandbox
 * makes its test for IPv6 fail.
 */
static int resolve_by_parent(const char *host, const char *port, int flags,
                             struct addrinfo **ret)
{
    struct sandbox_message m = {.type = SANDBOX_RESOLVE, .number = flags & AI_ADDRCONFIG};
    struct sandbox_resolved found;
    ssize_t got;

    if (!host || !put_text(m.name.host, sizeof m.name.host, host) ||
        !put_text(m.name.port, sizeof m.name.port, port ? port : ""))
        return EAI_NONAME;
    dc_autoclose int fd = ask_for_descriptor(&m);
    if (fd < 0)
        return EAI_SYSTEM;
    do
        got = read(fd, &found, sizeof found);
    while (got < 0 && errno == EINTR);
    if (got != (ssize_t)sizeof found)
        return EAI_AGAIN;
    errno = found.sys;
    return found.rc != 0 ? found.rc : list_addresses(&found, ret);
}

EXPORTED int getaddrinfo(const char *__name, const char *__service,
                         const struct addrinfo *__req, struct addrinfo **__pai)
{
    if (dc_broker())
        return resolve_by_parent(__name, __service, __req ? __req->ai_flags : 0, __pai);
    __typeof__(getaddrinfo) *next = dlsym(RTLD_NEXT, "getaddrinfo");
    return next(__name, __service, __req, __pai);
}

/*
 * In the sandbox, every socket comes from the parent, which has already started to connect it.
 */
EXPORTED int connect(int __fd, __CONST_SOCKADDR_ARG __addr, socklen_t __len)
{
    if (dc_broker()) {
        errno = EINPROGRESS;
        return -1;
    }
    __typeof__(connect) *next = dlsym(RTLD_NEXT, "connect");
    return next(__fd, __addr, __len);
}
