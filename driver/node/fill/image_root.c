// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/image_root.c - opens the root directory of a container image that the node's
 * runtime has pulled.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>

#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "node/fill/fill.h"
#include "registry/manifest.h"

/* A short wait suffices: the image's container starts before the worker and listens at once. */
#define WAIT_S  10
#define POLL_NS 20000000L

static int connect_unix_socket(const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    dc_autoclose int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)snprintf(to.sun_path, sizeof to.sun_path, "%s", path);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) != 0)
        return -1;
    return dc_steal_fd(&fd);
}

#define MESSAGE_SIZE 4096 /* Must match hand_over_root.c. */
#define LABELS_SIZE  1024 /* The same limit as for images pulled from a registry. */

/*
 * Converts a sequence of NUL-terminated environment variables to PVC labels. Returns NULL if
 * out of memory.
 */
static char *make_labels(const char *variables, size_t size)
{
    dc_autojson json_t *config = json_pack("{s{s[]}}", "config", "Env");
    char labels[LABELS_SIZE];

    for (const char *end; (end = memchr(variables, '\0', size)) != NULL; variables = end + 1) {
        (void)json_array_append_new(dc_json_at(config, "config.Env"), json_string(variables));
        size -= (size_t)(end + 1 - variables);
    }
    dc_oci_claim_labels(config, labels, sizeof labels);
    return strdup(labels);
}

/* Receives a file descriptor with SCM_RIGHTS, see unix(7). Returns -1 if none arrives. */
static int receive_fd(int from, char **ret_labels)
{
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof(int))];
    } control;
    char message[MESSAGE_SIZE];
    struct iovec data = {message, sizeof message};
    struct msghdr msg = {.msg_iov = &data,
                         .msg_iovlen = 1,
                         .msg_control = &control,
                         .msg_controllen = sizeof control};
    const struct timeval patience = {.tv_sec = WAIT_S};
    int fd = -1;

    (void)setsockopt(from, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ssize_t n = recvmsg(from, &msg, MSG_CMSG_CLOEXEC);
    if (n < 1)
        return -1;
    const struct cmsghdr *part = CMSG_FIRSTHDR(&msg);
    if (part && part->cmsg_level == SOL_SOCKET && part->cmsg_type == SCM_RIGHTS &&
        part->cmsg_len == CMSG_LEN(sizeof fd))
        memcpy(&fd, CMSG_DATA(part), sizeof fd);
    if (fd >= 0)
        *ret_labels = make_labels(message, (size_t)n);
    return fd;
}

static int receive_root_from_container(const char *path, int *ret, char **ret_labels,
                                       struct dc_err *err)
{
    const struct timespec look = {.tv_nsec = POLL_NS};
    uint64_t until = dc_clock_ns() + WAIT_S * DC_NS_PER_S;

    for (;;) {
        dc_autoclose int peer = connect_unix_socket(path);
        int sys = errno;
        int fd = peer >= 0 ? receive_fd(peer, ret_labels) : -1;

        if (fd >= 0) {
            *ret = fd;
            return 0;
        }
        if (dc_clock_ns() >= until)
            return dc_fail(err, DC_UNAVAILABLE, peer < 0 ? sys : 0,
                           "the image's container does not provide its files at %s", path);
        (void)nanosleep(&look, NULL);
    }
}

int dc_image_root_open(const char *path, int *ret, char **ret_labels, struct dc_err *err)
{
    struct stat st;

    if (stat(path, &st) != 0 || !S_ISDIR(st.st_mode))
        return receive_root_from_container(path, ret, ret_labels, err);
    int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return dc_fail(err, DC_UNAVAILABLE, errno, "open the image at %s", path);
    *ret = fd;
    return 0;
}
