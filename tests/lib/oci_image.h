// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/oci_image.h - builds container images in memory, for a web server that imitates a
 * registry. It serves the manifest, the config, and then the layers from the top down.
 */
#pragma once
#include <stddef.h>

#include "lib/http_server.h"
#include "lib/pack.h"

enum { T_OCI_LAYERS = 3 };

struct t_oci_image {
    char manifest[2048], config[256], digest[80]; /* `digest` is the manifest's. */
    struct t_packed layer[T_OCI_LAYERS];          /* Lowest first. */
    size_t n;
};

/*
 * `layers` ends with NULL, and lists the file names of each layer, separated by spaces, lowest
 * layer first. Files in disk/ contain the disk, and the others a short text. If `pack` is NULL,
 * the layers are not compressed.
 */
void t_oci_image_make(struct t_oci_image *i, const char *const layers[T_OCI_LAYERS],
                      const void *disk, size_t len, t_pack *pack);
void t_oci_image_free(struct t_oci_image *i);

/* Initialisers for a struct t_reply. */
#define T_OCI_MANIFEST(i) .body = (i).manifest, .len = strlen((i).manifest)
#define T_OCI_CONFIG(i)   .body = (i).config, .len = strlen((i).config)
#define T_OCI_LAYER(i, n) .body = (i).layer[n].data, .len = (i).layer[n].len, .etag = "\"1\""

/* Returns the source URL docker://HOST:PORT/a/b:1, without TLS. */
char *t_oci_url(struct t_server *s, char ret[200]);
