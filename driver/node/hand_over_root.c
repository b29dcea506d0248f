// SPDX-License-Identifier: Apache-2.0
/*
 * node/hand_over_root.c - runs in a container of the image to import, and gives the worker
 * container access to the image's files without copying them.
 *
 *     hand-over-root install DIR         copy this program to DIR, a shared volume
 *     hand-over-root serve SOCKET ROOT   pass directory ROOT to each client until SIGTERM
 *
 * It is linked statically, because container disks have no programs or libraries. It neither
 * runs nor reads anything in the image.
 *
 * The message that carries the directory consists of a NUL byte and the image's environment
 * variables that become PVC labels, each NUL-terminated.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define NAME "hand-over-root"

static int report_errno(const char *what)
{
    (void)fprintf(stderr, NAME ": %s: %s\n", what, strerror(errno));
    return 1;
}

static int install_program(const char *dir)
{
    char path[256];
    ssize_t n;

    (void)snprintf(path, sizeof path, "%s/" NAME, dir);
    int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    /* Truncate any partial copy left by a container that was killed. */
    int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);
    if (from < 0 || to < 0)
        return report_errno(path);
    while ((n = sendfile(to, from, NULL, 1 << 20)) > 0)
        ;
    return n == 0 && fchmod(to, 0755) == 0 && close(to) == 0 ? 0 : report_errno(path);
}

#define MESSAGE_SIZE 4096 /* Must match fill/image_root.c. */

static size_t make_message(char ret[MESSAGE_SIZE])
{
    size_t used = 1;

    ret[0] = '\0';
    for (char **entry = environ; *entry; entry++) {
        size_t size = strlen(*entry) + 1;

        if (!strstr(*entry, "KUBEVIRT_IO_") || size > MESSAGE_SIZE - used)
            continue;
        memcpy(ret + used, *entry, size);
        used += size;
    }
    return used;
}

/* Sends `fd` with SCM_RIGHTS, see unix(7). */
static void send_fd(int to, int fd)
{
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof fd)];
    } control = {.head = {.cmsg_len = CMSG_LEN(sizeof fd),
                          .cmsg_level = SOL_SOCKET,
                          .cmsg_type = SCM_RIGHTS}};
    char message[MESSAGE_SIZE];
    struct iovec data = {message, make_message(message)};
    const struct msghdr msg = {.msg_iov = &data,
                               .msg_iovlen = 1,
                               .msg_control = &control,
                               .msg_controllen = sizeof control};

    memcpy(CMSG_DATA(&control.head), &fd, sizeof fd);
    (void)sendmsg(to, &msg, MSG_NOSIGNAL); /* On failure, the worker connects again. */
}

static void exit_on_signal(int number)
{
    (void)number;
    _exit(0);
}

static int serve_root(const char *path, const char *root)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    int dir = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int socket_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (dir < 0 || socket_fd < 0 || strlen(path) >= sizeof at.sun_path)
        return report_errno(root);
    (void)snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
    (void)signal(SIGTERM,
                 exit_on_signal); /* PID 1 of a container ignores signals without a handler. */
    (void)signal(SIGINT, exit_on_signal);
    (void)unlink(path);
    (void)umask(0); /* The worker may run as another user. */
    if (bind(socket_fd, (struct sockaddr *)&at, sizeof at) != 0 || listen(socket_fd, 8) != 0)
        return report_errno(path);
    for (;;) {
        int peer = accept4(socket_fd, NULL, NULL, SOCK_CLOEXEC);

        if (peer < 0 && errno != EINTR && errno != ECONNABORTED)
            return report_errno(path);
        if (peer < 0)
            continue;
        send_fd(peer, dir);
        (void)close(peer);
    }
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "install") == 0)
        return install_program(argv[2]);
    if (argc == 4 && strcmp(argv[1], "serve") == 0)
        return serve_root(argv[2], argv[3]);
    (void)fprintf(stderr, "usage: " NAME " install DIR | serve SOCKET ROOT\n");
    return 2;
}
