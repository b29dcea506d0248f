// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/ca_bundle.c - collects the system's CA certificates, from the bundle and the hashed
 * directories, into one PEM file.
 */
#include "sandbox/network.h"

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <openssl/x509.h>
#include <string.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "net/ca_bundle.h"

#define PEM_MAX (16 * DC_MIB) /* Mozilla's CA bundle is about 200 KiB. */

/* Matches the file names that openssl-rehash(1) creates. */
#define HASHED_NAME "[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f].[0-9]*"

struct ca_collector {
    struct dc_buf pem;
    int dir;
};

/*
 * Appends a file unless `pem` already contains it. Most hashed files duplicate the bundle, and
 * parsing each certificate slows the child down.
 */
static void add_file(struct dc_buf *pem, int dir, const char *name)
{
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    dc_autobuf struct dc_buf text = DC_BUF(PEM_MAX);
    char part[16384];

    for (ssize_t n = 1; fd >= 0 && n > 0 && !text.failed;) {
        n = read(fd, part, sizeof part);
        if (n > 0)
            (void)dc_buf_add(&text, part, (size_t)n);
    }
    if (text.len > 0 && !(pem->len > 0 && memmem(pem->data, pem->len, text.data, text.len)))
        (void)dc_buf_addf(pem, "%s\n", text.data);
}

static int add_if_hashed(void *arg, const char *name, struct dc_err *err)
{
    struct ca_collector *g = arg;

    (void)err;
    if (fnmatch(HASHED_NAME, name, 0) == 0)
        add_file(&g->pem, g->dir, name);
    return 0;
}

/*
 * Adds the certificates from a colon-separated list of directories. Like OpenSSL, skips
 * unreadable ones.
 */
static void add_directories(struct ca_collector *g, const char *paths)
{
    dc_autofree char *copy = strdup(paths);

    for (char *rest = copy; rest;) {
        struct dc_err ignored = {0};

        g->dir = open(strsep(&rest, ":"), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (g->dir >= 0)
            (void)dc_dir_each(g->dir, add_if_hashed, g, &ignored);
        dc_close_at(&g->dir);
    }
}

static const char *get_path(const char *variable, const char *usual)
{
    const char *path = secure_getenv(variable);

    return path ? path : usual;
}

int sandbox_open_ca_bundle(bool of_curl)
{
    const curl_version_info_data *curl = curl_version_info(CURLVERSION_NOW);
    const char *bundle = curl->cainfo, *directories = curl->capath;
    struct ca_collector g = {.pem = DC_BUF(PEM_MAX)};

    if (!of_curl || (!bundle && !directories)) {
        bundle = get_path(X509_get_default_cert_file_env(), X509_get_default_cert_file());
        directories = get_path(X509_get_default_cert_dir_env(), X509_get_default_cert_dir());
    }
    if (bundle)
        add_file(&g.pem, AT_FDCWD, dc_ca_bundle_find(bundle));
    if (directories)
        add_directories(&g, directories);
    errno = ENOENT;
    int fd = g.pem.len > 0 ? sandbox_create_memfd(g.pem.data, g.pem.len) : -1;
    dc_buf_free(&g.pem);
    return fd;
}
