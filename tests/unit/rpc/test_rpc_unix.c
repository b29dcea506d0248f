// SPDX-License-Identifier: Apache-2.0
/* test_rpc_unix.c - the unix socket itself: who has the path, and who may connect. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/skip.h"
#include "lib/test.h"
#include "rpc_fixture.h"

TEST(live_socket_is_kept)
{
    struct rpc_fixture f;
    struct dc_rpc_server *second = NULL;
    struct dc_err err = {0}, ok = {0};

    assert_int_equal(fixture_start(&f, 1, 2, NULL, &ok), 0);
    assert_int_equal(fixture_second(&f, &second, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    struct dc_rpc_client *client;
    assert_int_equal(dc_rpc_client_new(f.endpoint, NULL, &client, &ok), 0);
    assert_int_equal(call_info(client, &ok), 0);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(only_a_stale_socket_is_replaced)
{
    static const struct {
        const char *name;
        bool bound, listening, file;
        enum dc_err_kind want;
    } cases[] = {
        {.name = "the socket of a server that was killed", .bound = true, .want = DC_OK},
        /* A server that does not use the lock file. */
        {.name = "a running server", .bound = true, .listening = true, .want = DC_BUSY},
        {.name = "a regular file", .file = true, .want = DC_EXISTS},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rpc_fixture f = {.dir = "/tmp/decant-rpc.XXXXXX"};
        struct sockaddr_un addr = {.sun_family = AF_UNIX};
        struct dc_rpc_server *server = NULL;
        struct dc_err err = {0};
        int fd = socket(AF_UNIX, SOCK_STREAM, 0);

        print_message("%s\n", cases[i].name);
        assert_non_null(mkdtemp(f.dir));
        snprintf(addr.sun_path, sizeof addr.sun_path, "%s/s.sock", f.dir);
        snprintf(f.endpoint, sizeof f.endpoint, "unix://%s", addr.sun_path);
        if (cases[i].bound)
            assert_int_equal(bind(fd, (struct sockaddr *)&addr, sizeof addr), 0);
        if (cases[i].listening)
            assert_int_equal(listen(fd, 1), 0);
        if (cases[i].file) {
            FILE *file = fopen(addr.sun_path, "w");
            assert_non_null(file);
            fclose(file);
        }
        int rc = fixture_second(&f, &server, &err);
        assert_int_equal(err.kind, cases[i].want);
        assert_int_equal(rc, cases[i].want == DC_OK ? 0 : -1);
        dc_rpc_server_stop(server, 0);
        close(fd);
        remove_tree(f.dir);
    }
}

TEST(invalid_endpoints_are_refused)
{
    char long_path[200] = "unix:///tmp/";
    const char *const endpoints[] = {"127.0.0.1:0", "unix://relative.sock", long_path};

    memset(long_path + strlen(long_path), 'x', 150);
    for (size_t i = 0; i < sizeof endpoints / sizeof endpoints[0]; i++) {
        struct dc_rpc_server_config config = {.endpoint = endpoints[i], .workers = 1};
        struct dc_rpc_server *server;
        struct dc_err err = {0};

        assert_int_equal(dc_rpc_server_start(&config, &server, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, i == 0 ? "needs a TLS directory" : "absolute path"));
    }
}

/* Neither root nor whoever runs the tests; no such users need to exist. */
#define STRANGER 54321
#define GUEST    54322

enum met { NO_WAY, CUT_OFF, MET_SERVER };

/*
 * Runs in a single-threaded child. A server that accepts the connection sends HTTP/2 SETTINGS
 * first.
 */
static enum met knock(const struct sockaddr_un *addr, uid_t uid)
{
    char byte;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const struct timeval patience = {.tv_sec = 5};

    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (syscall(SYS_setresuid, uid, uid, uid) != 0 ||
        connect(fd, (const struct sockaddr *)addr, sizeof *addr) != 0)
        return NO_WAY;
    ssize_t n = recv(fd, &byte, 1, 0);
    if (n < 0 && errno != ECONNRESET)
        return NO_WAY;
    return n == 1 ? MET_SERVER : CUT_OFF;
}

/* The answer comes by a pipe: tools that watch the child may change its exit status. */
static enum met knock_as(const struct rpc_fixture *f, uid_t uid)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX};
    enum met met = NO_WAY;
    int ends[2];

    snprintf(addr.sun_path, sizeof addr.sun_path, "%s/s.sock", f->dir);
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0) {
        met = knock(&addr, uid);
        _exit(write(ends[1], &met, sizeof met) != sizeof met);
    }
    close(ends[1]);
    assert_true(pid > 0);
    assert_int_equal(read(ends[0], &met, sizeof met), sizeof met);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    close(ends[0]);
    return met;
}

/* The socket's mode keeps them out, and the peer credentials do if the mode is too open. */
TEST(other_users_are_refused)
{
    static const uid_t guests[] = {GUEST};
    const struct {
        const char *name;
        unsigned guests;
        mode_t mode; /* a mode to set on the socket, or 0 to leave it */
        uid_t uid;
        enum met want;
    } cases[] = {
        {"the server's own user", 0, 0, 0, MET_SERVER},
        {"the mode keeps another user out", 0, 0, STRANGER, NO_WAY},
        {"another user, although the mode is open", 0, 0666, STRANGER, CUT_OFF},
        {"a guest who is not listed", 0, 0666, GUEST, CUT_OFF},
        {"another user, while guests are allowed", 1, 0, STRANGER, CUT_OFF},
        {"a listed guest", 1, 0, GUEST, MET_SERVER},
        {"the server's own user, while guests are allowed", 1, 0, 0, MET_SERVER},
    };

    if (geteuid() != 0)
        skip_without("root");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct dc_rpc_server_config config = {
            .workers = 1, .queue = 1, .allow_uids = guests, .n_allow_uids = cases[i].guests};
        struct rpc_fixture f;
        struct dc_err err = {0};
        char path[sizeof f.dir + 8];

        print_message("%s\n", cases[i].name);
        assert_int_equal(fixture_with(&f, &config, &err), 0);
        snprintf(path, sizeof path, "%s/s.sock", f.dir);
        assert_int_equal(chmod(f.dir, 0755), 0); /* mkdtemp made it root's alone */
        if (cases[i].mode)
            assert_int_equal(chmod(path, cases[i].mode), 0);
        assert_int_equal(knock_as(&f, cases[i].uid), cases[i].want);
        fixture_stop(&f, 0);
    }
}

static FILE *capture(int *ret_saved)
{
    FILE *to = tmpfile();

    assert_non_null(to);
    fflush(stderr);
    *ret_saved = dup(2);
    dup2(fileno(to), 2);
    return to;
}

TEST(refused_connections_are_logged_once)
{
    struct rpc_fixture f;
    struct dc_err err = {0};
    char path[sizeof f.dir + 8], want[128], text[4096] = "";
    int saved;

    if (geteuid() != 0)
        skip_without("root");
    assert_int_equal(fixture_start(&f, 1, 1, NULL, &err), 0);
    snprintf(path, sizeof path, "%s/s.sock", f.dir);
    assert_int_equal(chmod(f.dir, 0755), 0);
    assert_int_equal(chmod(path, 0666), 0);
    FILE *log = capture(&saved);
    for (int i = 0; i < 5; i++)
        assert_int_equal(knock_as(&f, STRANGER), CUT_OFF);
    fixture_stop(&f, 0);
    dup2(saved, 2);
    close(saved);
    rewind(log);
    text[fread(text, 1, sizeof text - 1, log)] = '\0';
    fclose(log);

    snprintf(want, sizeof want, "socket=%s uid=%d pid=", path, STRANGER);
    const char *line = strstr(text, "refused a connection");
    assert_non_null(line);
    assert_non_null(strstr(line, want));
    assert_null(strstr(line + 1, "refused a connection"));
}

static int setup(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
