// SPDX-License-Identifier: Apache-2.0
/* confine/messages.c - packets, and the check of what a child sends. */
#include "confine/messages.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

/* --- Errors and engines --- */

static const char *const engines[] = {NULL, "uring", "threads", "archive"};

void confine_error_pack(const struct dc_err *err, struct confine_error *ret)
{
    *ret = (struct confine_error){.kind = err->kind,
                                  .remedy = dc_err_remedy(err),
                                  .problem = dc_err_problem(err),
                                  .checksum_differs = dc_err_checksum_differs(err),
                                  .sys = err->sys,
                                  .http_status = dc_err_http_status(err)};
    (void)snprintf(ret->text, sizeof ret->text, "%s", err->msg);
}

void confine_error_unpack(const struct confine_error *error, struct dc_err *ret)
{
    dc_err_clear(ret);
    if (error->kind == DC_OK)
        return;
    (void)dc_fail(ret, (enum dc_err_kind)error->kind, 0, "%s", error->text);
    ret->sys = error->sys;
    (void)dc_err_set_http_status(ret, error->http_status);
    (void)dc_err_set_problem(ret, (enum dc_problem)error->problem);
    if (error->checksum_differs)
        (void)dc_err_set_checksum_differs(ret);
    if (error->remedy != dc_err_remedy(ret))
        (void)dc_err_set_remedy(ret, (enum dc_remedy)error->remedy);
}

uint32_t confine_engine_number(const struct dc_fill_progress *progress)
{
    for (uint32_t i = 1; progress->engine && i < DC_LEN(engines); i++) {
        if (strcmp(progress->engine, engines[i]) == 0)
            return i;
    }
    return 0;
}

/* --- What a child sends --- */

enum field_kind {
    FLAG,
    OUR_TEXT,     /* the engine makes it, and it is shown as it is */
    FOREIGN_TEXT, /* any bytes of a server or an image: who shows it escapes it */
};

#define FIELD(member, kind)                                                                    \
    {                                                                                          \
        offsetof(struct confine_report, member), sizeof(((struct confine_report *)0)->member), \
            kind                                                                               \
    }

static const struct {
    size_t at, size;
    enum field_kind kind;
} fields[] = {
    FIELD(progress.restarted, FLAG),
    FIELD(progress.resumable, FLAG),
    FIELD(progress.touched, FLAG),
    FIELD(progress.format, OUR_TEXT),
    FIELD(progress.digest, OUR_TEXT),
    FIELD(progress.content_sum, OUR_TEXT),
    FIELD(progress.validator, FOREIGN_TEXT),
    FIELD(progress.note, OUR_TEXT),
    FIELD(progress.waits, OUR_TEXT),
    FIELD(progress.shared_with, OUR_TEXT),
    FIELD(info.format, OUR_TEXT),
    FIELD(info.validator, FOREIGN_TEXT),
    FIELD(info.seekable, FLAG),
    FIELD(info.inner, OUR_TEXT),
    FIELD(info.image.compression, OUR_TEXT),
    FIELD(info.image.backing_file, FOREIGN_TEXT),
    FIELD(info.image.data_file, FOREIGN_TEXT),
    FIELD(info.image.encrypted, FLAG),
    FIELD(info.image.variant, OUR_TEXT),
    FIELD(info.disk, FOREIGN_TEXT),
    FIELD(info.labels, FOREIGN_TEXT),
    FIELD(info.digest, OUR_TEXT),
    FIELD(version, FOREIGN_TEXT),
    FIELD(error.text, OUR_TEXT),
};

static bool has_end(const char *text, size_t size)
{
    return memchr(text, '\0', size) != NULL;
}

static bool check_field(char *field, size_t size, enum field_kind kind)
{
    char given[sizeof(struct confine_report)];

    if (kind == FLAG)
        return (unsigned char)*field <= 1;
    if (!has_end(field, size))
        return false;
    if (kind == OUR_TEXT)
        (void)dc_visible_copy(memcpy(given, field, size), field, size);
    return true;
}

/* The kinds behind these say what has happened to an agent, and the controller acts on them. */
bool confine_is_engine_kind(uint32_t kind)
{
    return (kind <= DC_TIMEOUT && kind != DC_FENCED) || kind == DC_TARGET_DENIED;
}

static bool is_engine_error(const struct confine_error *e)
{
    return confine_is_engine_kind(e->kind) && e->remedy <= DC_REMEDY_STORAGE;
}

static bool check_report(struct confine_report *r, uint32_t engine)
{
    uint32_t state, wait;

    _Static_assert(sizeof state == sizeof r->progress.state, "read as a number");
    memcpy(&state, &r->progress.state, sizeof state);
    memcpy(&wait, &r->progress.waits_for, sizeof wait);
    if (state > DC_FILL_ENDED || wait > DC_WAIT_TARGET || engine >= DC_LEN(engines) ||
        !is_engine_error(&r->error))
        return false;
    r->progress.engine = engines[engine];
    for (size_t i = 0; i < DC_LEN(fields); i++) {
        if (!check_field((char *)r + fields[i].at, fields[i].size, fields[i].kind))
            return false;
    }
    return true;
}

/* A version becomes part of an ETag. */
static bool check_result(struct confine_result *r)
{
    char *version = r->file.version;

    return is_engine_error(&r->error) &&
           check_field(r->error.text, sizeof r->error.text, OUR_TEXT) &&
           check_field(r->left_out, sizeof r->left_out, OUR_TEXT) &&
           check_field((char *)&r->file.is_page, 1, FLAG) &&
           has_end(version, sizeof r->file.version) &&
           !version[strspn(version, "0123456789abcdef.")] && r->number <= INT64_MAX &&
           r->file.size <= INT64_MAX;
}

bool confine_message_check(struct confine_message *m)
{
    if (m->job > CONFINE_JOBS_MOST)
        return false;
    switch (m->type) {
    case CONFINE_PROGRESS:
    case CONFINE_DONE:
        return check_report(&m->report, m->number);
    case CONFINE_RESULT:
        return check_result(&m->result);
    case CONFINE_OUTPUT:
        return m->number <= sizeof(((struct confine_window *)0)->pulled);
    case CONFINE_QUESTION:
    case CONFINE_TASK_OUTPUT:
        return m->number <= sizeof m->text;
    case CONFINE_GET_ATTRIBUTE:
    case CONFINE_JOURNAL_PART:
    case CONFINE_OPEN_SOURCE:
    case CONFINE_CHECK_SIBLING:
        return has_end(m->text, sizeof m->text);
    case CONFINE_SET_ATTRIBUTE:
        return has_end(m->text, sizeof m->text) && m->number <= XATTR_SIZE_MAX;
    case CONFINE_PULL:
    case CONFINE_SEEK:
        return m->range.off <= INT64_MAX && m->range.len > 0;
    case CONFINE_RESOLVE:
        return has_end(m->name.host, sizeof m->name.host) &&
               has_end(m->name.port, sizeof m->name.port);
    case CONFINE_CONNECT:
        return m->address.ip.any.sa_family != AF_UNIX ||
               has_end(m->address.path.sun_path, sizeof m->address.path.sun_path);
    default:
        return m->type < CONFINE_TYPES;
    }
}

/* --- Packets --- */

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

bool confine_send(int socket, const void *data, size_t len, int fd)
{
    union control control = {.bytes = {0}};
    struct iovec part = {.iov_base = (void *)(uintptr_t)data, .iov_len = len};
    struct msghdr packet = {.msg_iov = &part, .msg_iovlen = 1};

    if (fd >= 0) {
        control.header = (struct cmsghdr){
            .cmsg_len = CMSG_LEN(sizeof fd), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof fd);
        packet.msg_control = &control;
        packet.msg_controllen = sizeof control;
    }
    return sendmsg(socket, &packet, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)len;
}

ssize_t confine_receive(int socket, void *data, size_t len, int *ret_fd)
{
    union control control;
    struct iovec part = {.iov_base = data, .iov_len = len};
    struct msghdr packet = {.msg_iov = &part,
                            .msg_iovlen = 1,
                            .msg_control = &control,
                            .msg_controllen = sizeof control};
    ssize_t got;

    do
        got = recvmsg(socket, &packet, 0);
    while (got < 0 && errno == EINTR);
    *ret_fd = -1;
    if (got >= 0 && packet.msg_controllen >= CMSG_LEN(sizeof *ret_fd))
        memcpy(ret_fd, control.bytes + CMSG_LEN(0), sizeof *ret_fd);
    if (got < 0 || !(packet.msg_flags & MSG_CTRUNC))
        return got;
    errno = EMFILE; /* the descriptor is lost */
    return -1;
}

/* Sealed, since no limit of the child would count what it adds. */
int confine_memory_file(const void *data, size_t len)
{
    dc_autoclose int fd = memfd_create("decant", MFD_CLOEXEC | MFD_ALLOW_SEALING);

    if (fd < 0 || dc_file_write_at(fd, data, len, 0) != len ||
        fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0)
        return -1;
    return dc_steal_fd(&fd);
}

/* Sealed: if the child made it shorter, the parent would die of SIGBUS. */
int confine_window_open(struct confine_window **ret)
{
    dc_autoclose int fd = memfd_create("decant", MFD_CLOEXEC | MFD_ALLOW_SEALING);

    if (fd < 0 || ftruncate(fd, sizeof **ret) != 0 ||
        fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0)
        return -1;
    void *at = mmap(NULL, sizeof **ret, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (at == MAP_FAILED)
        return -1;
    *ret = at;
    return dc_steal_fd(&fd);
}
