// SPDX-License-Identifier: Apache-2.0
/* decant/source.h - where an image comes from, as plain data. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/api.h"

DC_API_BEGIN

enum dc_source_kind {
    DC_SOURCE_HTTP,     /* http:// or https://                                */
    DC_SOURCE_FILE,     /* a path                                             */
    DC_SOURCE_STREAM,   /* an open file descriptor: a pipe, standard input    */
    DC_SOURCE_BLANK,    /* so many zeros                                      */
    DC_SOURCE_INLET,    /* what others put into a push source (not of libdecant's API yet) */
    DC_SOURCE_VOLUME,   /* a device or file, its bytes taken as they are (not of the API yet) */
    DC_SOURCE_REMOTE,   /* the same through a push source (not of the API yet) */
    DC_SOURCE_REGISTRY, /* docker://HOST/NAME:TAG: the disk in a container image */
    DC_SOURCE_IMAGE_FILE,    /* oci-archive:PATH: the same, of an image in a tar file */
    DC_SOURCE_MOUNTED_IMAGE, /* docker://...: the same, unpacked below fd (not of the API yet) */
    DC_SOURCE_NBD, /* nbd://HOST/EXPORT, nbds:// with TLS, nbd+unix:///EXPORT?socket=PATH */
    /*
     * A tree of files, for DC_TARGET_DIRECTORY: a folder in a bucket (s3://BUCKET/FOLDER/, gs://BUCKET/FOLDER/), a repository of a
     * Hugging Face hub (hf://[datasets/]OWNER/NAME[@REVISION], with the token as password), or an OCI artifact (docker://...).
     */
    DC_SOURCE_FILES,
};

struct dc_push_source;
struct dc_temporary_login;

/* All strings are borrowed by the call that takes the spec, and copied by it. */
struct dc_source_spec {
    enum dc_source_kind kind;
    const char *url;      /* HTTP, REGISTRY: the URL; FILE, VOLUME: the path; else for texts */
    int fd;               /* STREAM, MOUNTED_IMAGE: borrowed until the fill is done */
    uint64_t blank_bytes; /* BLANK: how many                                        */
    struct dc_push_source *inlet; /* INLET, REMOTE: borrowed until the fill is done         */
    const char *user, *password;  /* HTTP basic authentication; NULL: none. Never logged    */
    const char *const *headers;   /* HTTP: whole lines, NULL-terminated; NULL. Never logged */
    const char *ca_pem;           /* HTTPS: PEM text; NULL: the system's                    */
    bool insecure;                /* HTTPS: do not verify the server                        */
    uint64_t bytes_per_s;         /* of a server: no faster, all connections; 0: no limit */
    /*
     * HTTP: blocks "10.0.0.0/8", "fd00::/8" or single addresses, NULL-terminated lists. Each
     * address that a name resolves to is held against them, on each hop and for each connection:
     * one that is in deny and not in allow is refused; NULL, NULL: all are allowed.
     */
    const char *const *allow, *const *deny;
    /*
     * Where the source is a tar, OVA or zip of which a disk is taken: the file to take; NULL: there is one.
     * REGISTRY, IMAGE_FILE: it is in the url instead.
     */
    const char *disk;
    /*
     * "none", "gzip" or "zstd": the source is the backup of a volume, in this compression. What is in it is
     * the raw disk, whatever it looks like; for a directory, a tar whose attributes are trusted as those
     * of a volume are. NULL: all is recognised by its magic.
     */
    const char *compression;
    /*
     * HTTP, REGISTRY: as the variables of these names; NULL or "": not given. With one of the first two the environment
     * is not read; no_proxy alone adds to it. Never logged.
     */
    const char *http_proxy, *https_proxy, *no_proxy;
    /* PEM text that is trusted beside ca_pem or the system's, for proxies and for servers; NULL or "": none. */
    const char *proxy_ca_pem;
    /*
     * HTTP, FILE, STREAM: the source is a backup that was encrypted with one of these age identities, one a line; anything else
     * is refused. A checksum is that of the encrypted file, or index. NULL: it is not encrypted. Never logged.
     */
    const char *key;
    /*
     * FILES and archives: patterns for fnmatch(3), NULL-terminated; NULL: none. '*' matches '/' too, and "FOLDER/" all below it. A file is taken
     * if it matches one of include, or there is none, and none of exclude. A pattern that matches no file is DC_NOT_FOUND.
     */
    const char *const *include, *const *exclude;
    const char *endpoint; /* FILES, hf://: the hub; NULL: https://huggingface.co */
    const char *
        layout; /* FILES, hf://: "hub-cache" for the folders of its clients' cache; NULL: plain */
    /* Of a bucket: what replaces the login above; NULL: nothing. Borrowed until the fill is done (not of the API yet). */
    struct dc_temporary_login *login;
    /*
     * FILES, for a probe: layers that are tar archives are downloaded to count their files, if together they have at most so many
     * bytes as served. After 2 minutes the probe ends without the count. 0: they are not read.
     */
    uint64_t probe_bytes;
    /* Whom the engine asks for memory; NULL: nobody. Borrowed, and not of the API. */
    struct dc_memory_account *memory;
    /* In a pod: a host without dots is first a Service of this namespace; NULL: of none. */
    const char *service_namespace;
    /*
     * HTTP: read the source with one plain GET, without ranges, conditional headers or extra
     * connections. For links that can be used only once.
     */
    bool single_request;
    /* HTTP, REGISTRY: how long a server may send nothing, in seconds; 0: the default. */
    uint32_t stall_timeout_s;
};

/* What the header of an image says of itself; all 0 and "" where the format has no header. */
struct dc_image_info {
    uint32_t version; /* of the format: qcow2 has 2 and 3                            */
    uint32_t cluster_bytes;
    uint32_t snapshots;     /* internal ones: ignored, the image is its present state      */
    char compression[8];    /* of compressed clusters, if it has any: "zlib", "zstd"       */
    char backing_file[128]; /* as it stands there, cut when longer; "": none               */
    char data_file[128];    /* where the data is, if it is not in the image; "": it is     */
    bool encrypted;
    char
        variant[24]; /* of formats with several: "dynamic", "fixed", ...; "": it has one      */
};

/* What a look at the head of a source tells. */
struct dc_source_info {
    char format[16];        /* "raw", "qcow2", "gzip", ...: by its magic, not by its name  */
    uint64_t served_bytes;  /* 0: not known                                                */
    uint64_t virtual_bytes; /* what a volume must hold; 0: not known                       */
    char validator[256];    /* Last-Modified, or a strong ETag, as sent; "": none          */
    bool seekable;          /* answers ranges, of a file that can be told from a newer one */
    /* A look: what compressed bytes hold, behind the last layer; "": not compressed, not seen */
    char inner[16];
    struct dc_image_info image; /* of the image itself, once unpacked                      */
    char disk
        [256]; /* the file that was taken out of a tar, OVA or zip; "": the source is no such */
    /* REGISTRY: labels for claims with this disk, "KEY=VALUE\n" each, as its image has them */
    char labels[1024];
    /* A look at an object of an S3 store: "sha256:HEX" of it as served, if the store knows; "": not known */
    char digest[160];
    uint64_t files; /* FILES: how many; the sizes above are those of all of them together */
    /* FILES, where archives were read: the most that a fill takes of a file system at one time; else 0 */
    uint64_t room_bytes;
    uint64_t folders; /* FILES, without archives: how many hold the files */
};

DC_API_END
