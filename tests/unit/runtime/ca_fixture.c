// SPDX-License-Identifier: Apache-2.0
/* unit/runtime/ca_fixture.c - see ca_fixture.h. */
#include "unit/runtime/ca_fixture.h"

#include <fcntl.h>
#include <inttypes.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

static X509 *next_of(BIO *b)
{
    return PEM_read_bio_X509(b, NULL, NULL, NULL);
}

bool ca_verified(const char *bundle, const char *crt, enum ca_role role, int64_t at_s)
{
    BIO *all = BIO_new_mem_buf(bundle, -1), *one = BIO_new_mem_buf(crt, -1);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    X509 *leaf = next_of(one);

    for (X509 *x; (x = next_of(all)) != NULL; X509_free(x))
        (void)X509_STORE_add_cert(store, x);
    bool ok = leaf && X509_STORE_CTX_init(ctx, store, leaf, NULL) == 1;
    if (ok) {
        X509_VERIFY_PARAM *param = X509_STORE_CTX_get0_param(ctx);

        X509_VERIFY_PARAM_set_time(param, (time_t)at_s);
        (void)X509_VERIFY_PARAM_set_flags(param, X509_V_FLAG_X509_STRICT);
        (void)X509_VERIFY_PARAM_set_purpose(param, role != CA_CLIENT ? X509_PURPOSE_SSL_SERVER
                                                                     : X509_PURPOSE_SSL_CLIENT);
        if (role != CA_CLIENT)
            (void)X509_VERIFY_PARAM_set1_host(
                param, role == CA_SERVER ? "decant-node" : "decant-metrics", 0);
        ok = X509_verify_cert(ctx) == 1;
    }
    X509_free(leaf);
    X509_STORE_CTX_free(ctx);
    X509_STORE_free(store);
    BIO_free(all);
    BIO_free(one);
    return ok;
}

static bool write_file(char *path, const char *text)
{
    int fd = mkstemp(path);
    size_t len = strlen(text);
    bool ok = fd >= 0 && write(fd, text, len) == (ssize_t)len;

    return fd >= 0 && close(fd) == 0 && ok;
}

static int run(char *const argv[])
{
    posix_spawn_file_actions_t actions;
    int status = -1;
    pid_t pid;

    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 1, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_addopen(&actions, 2, "/dev/null", O_WRONLY, 0);
    if (posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ) == 0)
        waitpid(pid, &status, 0);
    posix_spawn_file_actions_destroy(&actions);
    return status;
}

bool ca_openssl_verifies(const char *bundle, const char *crt, enum ca_role role, int64_t at_s)
{
    char ca_path[] = "/tmp/decant-ca.XXXXXX", path[] = "/tmp/decant-crt.XXXXXX", at[24];
    bool ok = write_file(ca_path, bundle) && write_file(path, crt);

    (void)snprintf(at, sizeof at, "%" PRId64, at_s);
    char *const argv[] = {(char[]){"openssl"},
                          (char[]){"verify"},
                          (char[]){"-x509_strict"},
                          (char[]){"-attime"},
                          at,
                          (char[]){"-purpose"},
                          role == CA_SERVER ? (char[]){"sslserver"} : (char[]){"sslclient"},
                          (char[]){"-CAfile"},
                          ca_path,
                          (char[]){"-no-CApath"},
                          role == CA_SERVER ? (char[]){"-verify_hostname"}
                                            : (char[]){"-no-CAstore"},
                          role == CA_SERVER ? (char[]){"decant-node"} : path,
                          role == CA_SERVER ? path : NULL,
                          NULL};
    ok = ok && run(argv) == 0;
    (void)unlink(ca_path);
    (void)unlink(path);
    return ok;
}
