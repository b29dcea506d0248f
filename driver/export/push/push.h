// SPDX-License-Identifier: Apache-2.0
/*
 * push/push.h - send a disk to a bucket or a container registry.
 *
 *   disk -> file in a format of exports -> parts -> server
 *
 * The caller's thread runs the loop until all is there; another one reads the disk.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "decant/source.h"
#include "export/exported_file.h"
#include "net/loop.h"
#include "store/object.h"

struct dc_push_progress {
    uint64_t sent;            /* bytes of the file that the server has                      */
    uint64_t resumed;         /* of these, what it had from an earlier push of the same disk */
    uint64_t disk, disk_size; /* of the disk, how much is in what was sent                */
    uint64_t checked;         /* bytes of the file that were read back; 0: that has not begun */
    unsigned retries;
    const char *waits; /* why a request is tried again later; "": none is */
};

enum dc_push_content {
    DC_PUSH_DISK,
    DC_PUSH_IMAGE, /* a disk, also one that has other files beside it */
    DC_PUSH_TREE,  /* files, as a tar */
    DC_PUSH_ANY,
};

/* Strings are borrowed. */
struct dc_push_spec {
    struct dc_loop *loop; /* nothing else hangs on it that needs to be quick */
    const char *path;     /* a disk, or a directory with disk.img or a tree of files */
    enum dc_export_format format;
    enum dc_push_content content; /* anything else there is DC_PRECONDITION */
    const char *disk_name;        /* to a registry: of the file in the image */
    /*
     * url: s3://BUCKET/KEY and the other forms of bucket/object_url.h, or docker://HOST/NAME:TAG.
     * User, password, headers, ca_pem, insecure, allow and deny are as for reading. With a key, which is for a bucket and a packed format, all is encrypted, and no earlier upload is continued.
     */
    struct dc_source_spec to;
    /* Where `to` is the index of a chain (chain/names.h): the folder with the one to continue; NULL: none. */
    const char *changes_since;
    bool is_standalone; /* no VolumeExport has reserved the folder: push/standalone.h */
    struct dc_object_lock
        lock; /* in a bucket: of all that a reader needs, also in earlier folders */
    /*
     * For parts of 8 MiB, or 1/10,000 of the file; 0: 64 MiB. The disk is read twice where it does
     * not hold two, and where more connections than it has parts for are faster.
     */
    uint64_t memory_bytes;
    bool read_back;       /* of a bucket: the object is read, and its checksum compared */
    unsigned connections; /* at most, where more are faster; 0: 32 */
    unsigned max_tries;   /* of each request, beyond the first */
    /* All called in the loop's thread. */
    bool (*stopped)(void *arg);
    /* After a failure. True: no later push will use the parts in the bucket. NULL: one may. */
    bool (*abandoned)(void *arg);
    /*
     * All is sent, and the object or tag appears after this: -1 if the disk is not what it was.
     * NULL: nobody knows more.
     */
    int (*check)(void *arg, struct dc_err *err);
    void (*progress)(void *arg, const struct dc_push_progress *p); /* NULL: nobody asks */
    void *arg;
};

struct dc_push_result {
    struct dc_push_progress progress;
    bool tree; /* it is a directory of files, and no disk */
    struct dc_volume_content content;
    /* Of the file, also of one whose blocks are in a chain; of an image, that of its manifest. With a key, of the object or index as it is stored. */
    char digest[DC_DIGEST_TEXT];
    uint64_t unchanged; /* bytes of the file that the chain had already */
    char
        version[DC_VERSION_SIZE]; /* of what `to` names, for a query; "": the bucket has none */
    char new_chain[512];          /* why changes_since was of no use; "": it was */
};

/*
 * To an object of an S3 store, which checks each part against its checksum. The object appears once
 * all of it is there. What another push has left unfinished is used where it is the same. To the index
 * of a chain, which needs a packed format: its object comes first, and the index last.
 * DC_CANCELLED: stopped() was true. DC_EXISTS: the object is part of a complete backup.
 */
int dc_push_to_bucket(const struct dc_push_spec *spec, struct dc_push_result *ret,
                      struct dc_err *err);
/*
 * To a container registry, as an image with the disk, raw or qcow2, in its only layer: KubeVirt boots
 * it as a containerDisk. The tag changes once all is there.
 */
int dc_push_to_registry(const struct dc_push_spec *spec, struct dc_push_result *ret,
                        struct dc_err *err);
