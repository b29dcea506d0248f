// SPDX-License-Identifier: Apache-2.0
/*
 * push/push.h - uploads a disk to a bucket or a container registry.
 *
 *   disk -> export format -> parts -> server
 *
 * The calling thread runs the loop until the upload is complete, while other threads read,
 * compress and hash the disk.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "base/volume/read_summary.h"
#include "chain/table.h"
#include "decant/err.h"
#include "decant/source.h"
#include "export/exported_file.h"
#include "net/loop.h"
#include "push/incremental/capture.h"
#include "store/object.h"

struct dc_push_progress {
    uint64_t sent;            /* Bytes stored on the server so far. */
    uint64_t resumed;         /* The part of `sent` that was reused from an interrupted push. */
    uint64_t disk, disk_size; /* Disk bytes covered by the data sent, and the disk's size. */
    uint64_t checked;         /* Bytes read back for verification, or 0 before that starts. */
    uint64_t base_checked; /* Bytes of base backups that were verified because they changed. */
    uint64_t listed_files; /* Of a tree. `disk_size` is 0 until all of them are listed. */
    unsigned retries;
    const char *wait_reason; /* Status text that explains a pending retry, or "". */
};

enum dc_push_content {
    DC_PUSH_DISK,
    DC_PUSH_IMAGE, /* A disk, ignoring any files next to disk.img. */
    DC_PUSH_TREE,  /* A file tree, as a tar archive. */
    DC_PUSH_ANY,
};

/* How much of an object is read back from a bucket, to verify it. */
enum dc_read_back_mode {
    DC_READ_BACK_NOTHING,
    /* A sample if the store reports the expected checksum of the object, and otherwise all. */
    DC_READ_BACK_SAMPLE,
    DC_READ_BACK_ALL,
};

/* Parameters of a push. Strings are borrowed. */
struct dc_push_spec {
    struct dc_loop *loop; /* Must not serve anything latency-sensitive. */
    const char *path;     /* a disk, or a directory with disk.img or a tree of files */
    /* If set, the volume is read through this channel, and `path` only names it in errors. */
    struct dc_volume_channel *remote;
    /* For dc_push(), in place of `remote`: the client's socket of a struct dc_volume_relay. */
    const int *remote_socket;
    /* Where a long list of files goes. NULL means $TMPDIR or /var/tmp. */
    const char *spill_dir;
    enum dc_export_format format;
    /* The expected kind of source. A mismatch fails with DC_PRECONDITION. */
    enum dc_push_content content;
    /* What a chain records about a source that is not a file tree: a raw disk or an image. */
    enum dc_backup_kind disk_kind;
    /*
     * Fail with DC_PROBLEM_AMBIGUOUS_DISK, before anything is stored, if an import would not
     * take the stored disk for a raw one. A chain records that, and qcow2 is unambiguous.
     */
    bool refuses_ambiguous_disk;
    const char *disk_name; /* For a registry, the disk's file name in the image. */
    /*
     * The destination: a bucket URL (see bucket/object_url.h) or docker://HOST/NAME:TAG.
     * Credentials, TLS settings and the address policy work as for a source. `key` enables
     * encryption, which requires a bucket and a compressed format, and prevents resuming.
     * `bytes_per_s` limits the bytes sent and read back together. The callbacks may change it.
     */
    struct dc_source_spec to;
    /*
     * If `to` is a chain index (see chain/names.h), the directory of the base backup. NULL for
     * a full backup.
     */
    const char *changes_since;
    /*
     * Where the contents come from. Set `time`, `source` and `snapshot`. If it is zeroed, this
     * push and the next one read everything.
     */
    struct dc_capture capture;
    struct dc_changed_units changes;
    uint32_t user; /* Who reads the files, which decides the attributes that are visible. */
    bool reads_everything; /* Even what seems unchanged. */
    /*
     * No VolumeExport has reserved the directory (see push/ownership/standalone.h), or knows
     * when the source was captured: it may be a snapshot much older than `capture.time`.
     */
    bool is_standalone;
    /*
     * With `is_standalone`, identifies the disk or directory that is pushed. See
     * dc_standalone_identify_source().
     */
    const char *source_id;
    /* The Object Lock for everything that a restore needs, including base backups. */
    struct dc_object_lock lock;
    /*
     * Memory for buffering parts, or 0 for 64 MiB. A part is 8 MiB or 1/5,000 of the file,
     * whichever is larger. The disk is read twice if two parts do not fit, or if using more
     * connections than buffers is faster. One thread compresses for each 4 MiB, up to the
     * number of processors, and needs another 3 MiB.
     */
    uint64_t memory_bytes;
    enum dc_read_back_mode read_back;
    unsigned connections; /* Maximum number of connections, or 0 for 32. */
    unsigned max_tries;   /* Maximum retries per request. */
    /* All callbacks run on the loop's thread. */
    bool (*stopped)(void *arg);
    /*
     * Optional. Called after a failure. Returns true if no later push will resume the upload.
     */
    bool (*abandoned)(void *arg);
    /*
     * Optional. Called after all data is sent, before the object or tag is published. Returns
     * -1 if the disk has changed.
     */
    int (*check)(void *arg, struct dc_err *err);
    /* Optional. dc_push() polls it for the current value of `to.bytes_per_s`. */
    uint64_t (*get_rate_limit)(void *arg);
    void (*progress)(void *arg, const struct dc_push_progress *p); /* Optional. */
    void *arg;
};

struct dc_push_result {
    struct dc_push_progress progress;
    bool tree; /* The source was a file tree rather than a disk. */
    struct dc_volume_content content;
    struct dc_backup_record record; /* Zeroed unless the push was to a chain. */
    /*
     * Digest of the exported file or, for a registry, of the manifest. For an encrypted chain
     * or an incremental backup, the digest of the index, except that an unencrypted chain of
     * version 2 reports that of all its blocks.
     */
    char digest[DC_DIGEST_TEXT];
    uint64_t unchanged; /* Compressed bytes reused from base backups. */
    /* The percent-encoded version ID of the destination, or "" without versioning. */
    char version[DC_VERSION_SIZE];
    /* Why `changes_since` could not be used as the base, or "". */
    char full_backup_reason[512];
    struct dc_read_summary read;
};

/*
 * Uploads to an object store, which verifies each part's checksum. The object appears only when
 * it is complete. Matching parts of an interrupted push are reused. If the destination is a
 * chain index, which requires a compressed format, the data is written first, then the table,
 * and the index last. Data that an interrupted push has completed is kept if it is the same.
 *
 * Fails with DC_CANCELLED if stopped, and with DC_EXISTS if the object belongs to a complete
 * backup.
 */
int dc_push_to_bucket(const struct dc_push_spec *spec, struct dc_push_result *ret,
                      struct dc_err *err);
/*
 * Uploads a raw or qcow2 disk as a single-layer image that KubeVirt can boot as a
 * containerDisk. The tag is updated last.
 */
int dc_push_to_registry(const struct dc_push_spec *spec, struct dc_push_result *ret,
                        struct dc_err *err);
