// SPDX-License-Identifier: Apache-2.0
/*
 * decant/source.h - describes the source of a fill, and the result of probing a source.
 *
 * Items marked "Reserved" are used inside Decant, and are declared here only because they are
 * part of the ABI. Do not use reserved kinds, and leave reserved members NULL.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/api.h"

DC_API_BEGIN

/* The type of a source, which determines the members of struct dc_source_spec that apply. */
enum dc_source_kind {
    /* An http:// or https:// URL. */
    DC_SOURCE_HTTP,

    /* A local file, whose path is in `url`. */
    DC_SOURCE_FILE,

    /* The open file descriptor `fd`, such as a pipe or standard input. */
    DC_SOURCE_STREAM,

    /* An empty disk that consists of `blank_bytes` zeros. */
    DC_SOURCE_BLANK,

    /* Reserved. An upload, whose data arrives through `inlet`. */
    DC_SOURCE_INLET,

    /* Reserved. A block device or file at the path `url`, copied without format detection. */
    DC_SOURCE_VOLUME,

    /* Reserved. A volume on another node, whose raw data arrives through `inlet`. */
    DC_SOURCE_REMOTE,

    /* The disk in a container image in a registry: docker://HOST/NAME:TAG. */
    DC_SOURCE_REGISTRY,

    /* The disk in a container image that is stored as a tar file: oci-archive:PATH. */
    DC_SOURCE_IMAGE_FILE,

    /* Reserved. The disk in a container image that is unpacked in the directory `fd`. */
    DC_SOURCE_MOUNTED_IMAGE,

    /*
     * An NBD export: nbd://HOST/EXPORT, nbds://HOST/EXPORT for TLS, or
     * nbd+unix:///EXPORT?socket=PATH.
     */
    DC_SOURCE_NBD,

    /*
     * A tree of files, which requires DC_TARGET_DIRECTORY. `url` is one of:
     *
     *    s3://BUCKET/PREFIX/, gs://BUCKET/PREFIX/   the objects under a prefix
     *    hf://[datasets/]OWNER/NAME[@REVISION]      a Hugging Face repository
     *    docker://HOST/NAME:TAG                     an OCI artifact
     *
     * The files and a journal stay in the target's subdirectory .decant-files until all are
     * verified, and a later fill resumes from there. Existing files are never replaced: a name
     * conflict fails with DC_EXISTS.
     */
    DC_SOURCE_FILES,
};

struct dc_fed_source;
struct dc_temporary_login;

/*
 * Describes a source. Initialise the struct to zero, which selects the defaults. Functions that
 * take a spec copy its strings and lists.
 */
struct dc_source_spec {
    enum dc_source_kind kind;

    /*
     * The URL or path of the source. For a kind that has neither, a name for use in messages.
     */
    const char *url;

    /*
     * The file descriptor of a DC_SOURCE_STREAM. The caller owns it, and must keep it open
     * until the fill has ended.
     */
    int fd;

    /* The size of a DC_SOURCE_BLANK. */
    uint64_t blank_bytes;

    /* Reserved. Delivers the data of an upload or a remote volume. Must outlive the fill. */
    struct dc_fed_source *inlet;

    /* The user name for HTTP basic authentication, or NULL. Never logged. */
    const char *user;

    /* The password for `user`, or a Hugging Face token, or NULL. Never logged. */
    const char *password;

    /* A NULL-terminated list of extra HTTP headers as "Name: value", or NULL. Never logged. */
    const char *const *headers;

    /* The CA certificates to trust, in PEM format. NULL selects those of the system. */
    const char *ca_pem;

    /* Do not verify the server's TLS certificate. */
    bool insecure;

    /* The download rate limit for all connections together. 0 means no limit. */
    uint64_t bytes_per_s;

    /* A NULL-terminated list of networks or addresses that are exempt from `deny`, or NULL. */
    const char *const *allow;

    /*
     * A NULL-terminated list of networks ("10.0.0.0/8", "fd00::/8") or addresses to which HTTP
     * connections are refused. Every resolved address is checked, for each connection and
     * redirect. NULL allows all addresses.
     */
    const char *const *deny;

    /*
     * The name of the disk image to extract from a tar, OVA or zip file. May be NULL if there
     * is only one. For container images, the name is part of `url` instead.
     */
    const char *disk;

    /*
     * Declares that the source is a volume backup with this compression: "none", "gzip" or
     * "zstd". The content is then written as a raw disk, without format detection. For a target
     * directory, it is a tar archive whose file attributes are trusted. If NULL, compression
     * and format are detected from the content, unless the source is a backup chain whose table
     * records them.
     */
    const char *compression;

    /*
     * Proxy settings, with the syntax of the environment variables of the same names. NULL and
     * "" mean unset. If either proxy is set, the environment is ignored; `no_proxy` alone
     * extends the list in the environment. Never logged.
     */
    const char *http_proxy, *https_proxy, *no_proxy;

    /*
     * Additional CA certificates in PEM format, trusted for both proxies and servers. May be
     * NULL or "".
     */
    const char *proxy_ca_pem;

    /*
     * The age identities (private keys), one per line, for an encrypted backup that is read
     * over HTTP or from a file or stream. A source that is not encrypted for one of them is
     * rejected. A checksum refers to the encrypted file or index. NULL if the source is not
     * encrypted. Never logged.
     */
    const char *key;

    /*
     * A NULL-terminated list of fnmatch(3) patterns that select files from an archive or a
     * DC_SOURCE_FILES source. NULL selects all files. '*' also matches '/', and "DIR/" matches
     * everything in that directory. A pattern that matches no file causes DC_NOT_FOUND.
     */
    const char *const *include;

    /* Patterns of files to skip even if they match `include`, in the same form. May be NULL. */
    const char *const *exclude;

    /* The server for hf:// URLs. The default is https://huggingface.co. */
    const char *endpoint;

    /*
     * For hf:// URLs, "hub-cache" arranges the files like the cache of Hugging Face clients.
     * NULL keeps the layout of the repository.
     */
    const char *layout;

    /*
     * Reserved. Temporary credentials for a bucket, which replace `user` and `password`. Must
     * outlive the fill.
     */
    struct dc_temporary_login *login;

    /*
     * How many bytes a probe may download to measure a DC_SOURCE_FILES source, or 0 for none.
     * The probe counts the files in an OCI artifact's tar layers if their total size is within
     * this limit, and reads a single file that has no Content-Length. After 2 minutes, it ends
     * without the measurement.
     *
     * Any value above 0 also makes the probe of a raw image report its partition table or file
     * system, in `image.variant` of struct dc_source_info.
     */
    uint64_t probe_bytes;

    /* Reserved. The memory budget that the fill draws from. Must outlive the fill. */
    struct dc_memory_account *memory;

    /*
     * If set, a host name without dots is first resolved as a Kubernetes Service in this
     * namespace.
     */
    const char *service_namespace;

    /*
     * Read an HTTP source with one plain GET, without ranges, conditional headers or extra
     * connections. Use this for links that work only once.
     */
    bool single_request;

    /* How many seconds an HTTP server or registry may send nothing. 0 selects the default. */
    uint32_t stall_timeout_s;
};

/*
 * Information from a disk image's header. If there is no header, all members are 0 or "",
 * except as described for `variant`.
 */
struct dc_image_info {
    /* The version of the format, such as 2 or 3 for qcow2. */
    uint32_t version;

    /* The size of the image's allocation unit. */
    uint32_t cluster_bytes;

    /* The number of internal snapshots. A fill ignores them and writes the current state. */
    uint32_t snapshots;

    /* The algorithm for compressed clusters, if there are any: "zlib" or "zstd". */
    char compression[8];

    /* The name of the backing file, possibly truncated, or "" if there is none. */
    char backing_file[128];

    /* The name of the external data file, or "" if the data is in the image itself. */
    char data_file[128];

    /* The image uses the encryption of its format. */
    bool encrypted;

    /*
     * The subformat, such as "dynamic" or "fixed", or "" if the format has only one.
     *
     * For a raw image that is probed with `probe_bytes` set, this is the signature at its
     * start, such as "gpt", "mbr" or "ext4". It is "empty boot area" if the image starts with
     * zeros, and "" if nothing is recognised.
     */
    char variant[24];
};

/* The result of a probe. See dc_probe_start(). */
struct dc_source_info {
    /* The outermost format, such as "raw", "qcow2" or "gzip", detected from the content. */
    char format[16];

    /* The size of the source before decompression, or 0 if unknown. */
    uint64_t served_bytes;

    /* The size that a volume needs in order to hold the image, or 0 if unknown. */
    uint64_t virtual_bytes;

    /* The Last-Modified date or strong ETag as the server sent it, or "" if there is none. */
    char validator[256];

    /* The source supports range requests, and a change between requests can be detected. */
    bool seekable;

    /*
     * The format inside all layers of compression. "" if the source is not compressed, or if
     * the probe did not read that far.
     */
    char inner[16];

    /* The header of the disk image, after decompression. */
    struct dc_image_info image;

    /*
     * The name of the disk image inside a tar, OVA or zip file, or in a directory of which the
     * source is a backup. "" for other sources.
     */
    char disk[256];

    /* The PVC labels that a container image specifies for its disk, as "KEY=VALUE" lines. */
    char labels[1024];

    /* The checksum of an S3 object as "sha256:HEX", or "" if the store reports none. */
    char digest[160];

    /*
     * The number of files in a DC_SOURCE_FILES source. `served_bytes` and `virtual_bytes` are
     * then totals for all files.
     */
    uint64_t files;

    /*
     * The peak file system usage of a fill of a DC_SOURCE_FILES source. 0 unless the probe read
     * the source's archives (see `probe_bytes`).
     */
    uint64_t room_bytes;

    /* The number of directories in a DC_SOURCE_FILES source that contains no archives. */
    uint64_t folders;
};

DC_API_END
