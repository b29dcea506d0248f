// SPDX-License-Identifier: Apache-2.0
/* tests/lib/oci_image.c - see oci_image.h. */
#include "lib/oci_image.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "lib/tar.h"

static void digest_of(const void *data, size_t len, char ret[80])
{
    struct dc_err err = {0};

    memcpy(ret, "sha256:", 7);
    int rc = dc_sha256_hex(data, len, ret + 7, &err);
    assert(rc == 0);
    (void)rc;
}

static void layer_make(const char *names, const void *disk, size_t len, t_pack *pack,
                       struct t_packed *ret)
{
    static const char *const other = "something";
    struct t_tar tar = {0};
    char text[200], *next = text, *name;

    (void)snprintf(text, sizeof text, "%s", names);
    while ((name = strsep(&next, " "))) {
        bool is_disk = strncmp(name, "disk/", 5) == 0;
        size_t n = is_disk ? len : strlen(other);

        t_tar_add(&tar, &(struct t_tar_entry){.name = name, .size = n});
        /* Overwrite the generated content, which precedes the padding. */
        memcpy(tar.data + tar.len - (n + T_TAR_BLOCK - 1) / T_TAR_BLOCK * T_TAR_BLOCK,
               is_disk ? disk : other, n);
    }
    t_tar_end(&tar);
    if (pack)
        pack(ret, tar.data, tar.len);
    else
        t_pack_add(ret, tar.data, tar.len);
    free(tar.data);
}

static void manifest_make(struct t_oci_image *i)
{
    char digest[80];

    (void)snprintf(i->config, sizeof i->config,
                   "{\"architecture\":\"amd64\",\"os\":\"linux\"}");
    digest_of(i->config, strlen(i->config), digest);
    int at =
        snprintf(i->manifest, sizeof i->manifest,
                 "{\"schemaVersion\":2,\"config\":{\"mediaType\":"
                 "\"application/vnd.oci.image.config.v1+json\",\"digest\":\"%s\"},\"layers\":[",
                 digest);
    for (size_t n = 0; n < i->n; n++) {
        digest_of(i->layer[n].data, i->layer[n].len, digest);
        at += snprintf(i->manifest + at, sizeof i->manifest - (size_t)at,
                       "%s{\"digest\":\"%s\",\"size\":%zu}", n > 0 ? "," : "", digest,
                       i->layer[n].len);
    }
    (void)snprintf(i->manifest + at, sizeof i->manifest - (size_t)at, "]}");
    digest_of(i->manifest, strlen(i->manifest), i->digest);
}

void t_oci_image_make(struct t_oci_image *i, const char *const layers[T_OCI_LAYERS],
                      const void *disk, size_t len, t_pack *pack)
{
    *i = (struct t_oci_image){0};
    for (; i->n < T_OCI_LAYERS && layers[i->n]; i->n++)
        layer_make(layers[i->n], disk, len, pack, &i->layer[i->n]);
    manifest_make(i);
}

void t_oci_image_free(struct t_oci_image *i)
{
    for (size_t n = 0; n < i->n; n++)
        free(i->layer[n].data);
}

char *t_oci_url(struct t_server *s, char ret[200])
{
    (void)snprintf(ret, 200, "docker%s?platform=&tls=off&disk=", t_server_url(s, "/a/b:1") + 4);
    return ret;
}
