// SPDX-License-Identifier: Apache-2.0
/*
 * decant/fill.h - the engine, which populates a volume from a source.
 *
 * A "fill" is one run of the engine: it reads a source, decompresses and converts it, and
 * writes the result to a target. A "probe" inspects a source without writing anything.
 *
 * dc_fill_run() runs one fill and returns when it has ended. The other functions use an event
 * loop (see decant/loop.h). Call them on the thread of that loop; callbacks run there too. Many
 * fills can share a loop. Each has its own buffers and connections, and its memory limit is
 * fixed when it starts.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/api.h"
#include "decant/err.h"
#include "decant/progress.h"
#include "decant/source.h"

DC_API_BEGIN

struct dc_loop;

/* A running fill. The library frees it when its done() callback returns. */
struct dc_fill;

/* A set of fills that may share downloads. See dc_fill_group_new(). */
struct dc_fill_group;

/* The type of object that a fill writes to. */
enum dc_target_kind {
    /* A block device, opened exclusively. By default, the space after the image is zeroed. */
    DC_TARGET_DEVICE,

    /*
     * A regular file outside /dev. Holes in the image stay sparse. Unless `in_place` is set,
     * the file is written as PATH.part, and renamed once it is complete. It then has the owner
     * and permissions of any file that it has replaced.
     */
    DC_TARGET_FILE,

    /* A directory, which receives the files of an archive or of a DC_SOURCE_FILES source. */
    DC_TARGET_DIRECTORY,
};

/* The I/O mechanism that writes to the target. */
enum dc_engine {
    DC_ENGINE_AUTO,    /* Use io_uring if it is permitted, and threads otherwise. */
    DC_ENGINE_URING,   /* Use io_uring, and fail with DC_DEVICE if it is not permitted. */
    DC_ENGINE_THREADS, /* Call pwrite(2) from a few threads. */
};

/*
 * Describes a fill. Initialise the struct to zero, which selects the defaults.
 *
 * Four members control how a block device is zeroed. "Holes" are the ranges of zeros inside the
 * image, and the "tail" is the space from the end of the image to the end of the device.
 *
 *    Member          Holes                     Tail
 *    --------------  ------------------------  --------------------------
 *    (none)          zeroed                    zeroed
 *    keep_tail       zeroed                    preserved, byte for byte
 *    zero_limit      zeroed without a read     zeroed only up to the limit
 *    reads_as_zeros  not written               not written
 *    preallocate     zeroed and allocated      zeroed and allocated
 *
 * `preallocate` disables `zero_limit` and `reads_as_zeros`. `keep_tail` preserves the tail
 * whatever else is set. `reads_as_zeros` takes precedence over `zero_limit`.
 */
struct dc_fill_spec {
    /* The name of the fill in log messages, at most 64 bytes long. */
    const char *id;

    /* Required. The data to read. */
    struct dc_source_spec source;

    /* Whether `target_path` is a block device, a file or a directory. */
    enum dc_target_kind target;

    /* Required. The path to write to. */
    const char *target_path;

    /* The minimum size of a target file. If 0, the file is as large as the image. */
    uint64_t file_bytes;

    /*
     * The size limit for a target file, or 0 for none. An image that is known to be larger is
     * rejected before the first write.
     */
    uint64_t max_bytes;

    /*
     * The expected checksum of the source before decompression, as "sha256:HEX". "sha256" alone
     * computes the checksum without comparing it, and NULL does neither. The computation uses
     * an extra thread.
     */
    const char *checksum;

    /*
     * The version that the source must still have: the `validator` (ETag or Last-Modified date)
     * that a probe reported. NULL accepts any version.
     */
    const char *validator;

    /*
     * The image format after decompression: "raw", "qcow2", "vmdk", "vdi", "vhd" or "vhdx". If
     * NULL, the format is detected from the content.
     */
    const char *format;

    /*
     * The memory for buffers, at least 1 MiB. By default a fill uses up to 64 MiB, or less if
     * that is as fast, plus up to 136 MiB for data compressed with xz -9 or zstd --long.
     */
    uint64_t memory_bytes;

    /* The I/O mechanism for writes. The default is DC_ENGINE_AUTO. */
    enum dc_engine engine;

    /*
     * The limit on parallel connections to the source. Several are used only if that is faster.
     * The default is 32, which is also the maximum.
     */
    unsigned connections;

    /*
     * The file in which to save progress so that an interrupted fill can resume, or NULL. The
     * fill creates the file, and removes it on success. Not allowed for streams. A directory
     * can have a journal only if the source is a backup.
     *
     * A journal of a different source or target causes DC_PRECONDITION. If the source or target
     * has been modified, the fill starts over. Unless `journal_target` or `group` is set, a
     * resumed fill reads the image back at the end to verify it.
     */
    const char *journal_path;

    /*
     * A stable name that identifies the target in the journal, for targets whose path can
     * change. It is truncated to 255 bytes. The default is `target_path`.
     *
     * A backup of files needs an empty directory, or fails with DC_EXISTS. It is unpacked in
     * a hidden subdirectory, and moved into place when it is complete. With `journal_target`,
     * the caller has reserved the target, so a backup is unpacked, and a file is written, in
     * place.
     */
    const char *journal_target;

    /*
     * The directory for temporary data when a qcow2 image has to be read sequentially. The
     * default is /var/tmp.
     */
    const char *spill_dir;

    /*
     * The limit on temporary data in `spill_dir`. The default is 4 GiB; most images need
     * little.
     */
    uint64_t spill_bytes;

    /*
     * Read the target back at the end, and fail with DC_DEVICE if it differs. Not allowed for
     * DC_SOURCE_FILES.
     */
    bool verify;

    /*
     * Allocate all space. A file is allocated before the first write; on a block device, all
     * zeros are written. Not allowed for directories.
     */
    bool preallocate;

    /* Preserve the data after the end of the image. Allowed only for block devices. */
    bool keep_tail;

    /* When unpacking an archive into a directory, also create device nodes. */
    bool device_nodes;

    /*
     * Use up to 136 MiB of extra memory for parallel xz and bzip2 decompression, and for
     * servers with high latency. Ignored if `memory_bytes` is set.
     */
    bool fast_unpack;

    /* The longest delay before a failed download is retried. The default is 10 seconds. */
    uint32_t retry_max_ms;

    /* The group of fills with which to share downloads, or NULL. Must outlive the fill. */
    struct dc_fill_group *group;

    /*
     * The owner, as "UID:GID", of the files and directories in a target directory. Overrides
     * the owners in an archive. For DC_SOURCE_FILES, the default is the calling process.
     */
    const char *owner;

    /*
     * The permissions of the files in a target directory. Overrides the modes in an archive.
     * For DC_SOURCE_FILES, the default is 0644.
     */
    uint32_t file_mode;

    /*
     * The permissions of the subdirectories in a target directory. Overrides the modes in an
     * archive. For DC_SOURCE_FILES, the default is 0755.
     */
    uint32_t directory_mode;

    /*
     * The caller guarantees that the whole block device reads as zeros, so the fill does not
     * write any. Ignored when a fill resumes or starts over.
     */
    bool reads_as_zeros;

    /* Compute `content_sum` in struct dc_fill_progress. For block devices and files only. */
    bool sums_content;

    /*
     * The capacity of a target directory. The fill fails with DC_NO_SPACE if its files and
     * directories exceed this, because some storage does not enforce a volume's size. If 0,
     * only the file system sets a limit.
     */
    uint64_t volume_bytes;

    /*
     * On a block device, zero the space after the image only up to this offset, which must be a
     * multiple of 4096. 0 means the end of the device.
     *
     * With a limit, holes in the image are zeroed without first checking whether they already
     * read as zeros. Unlike `keep_tail`, a limit does not promise to preserve the rest of the
     * device, so the fill can still share a download (see dc_fill_group_new()).
     */
    uint64_t zero_limit;

    /*
     * Overwrite a target file directly, like a device. This needs neither space for a second
     * file nor a writable directory, but the old content is lost even if the fill fails.
     */
    bool in_place;
};

/* Receives the progress of dc_fill_run(). Returns true to continue, or false to cancel. */
typedef bool (*dc_fill_callback)(void *arg, const struct dc_fill_progress *progress);

/*
 * The exported form of dc_fill_run(), for language bindings. The sizes are those of `*spec` and
 * `spec->source` as the caller knows them (see decant/api.h).
 */
DC_API int dc_fill_run_sized(const struct dc_fill_spec *spec, size_t spec_size,
                             size_t source_size, dc_fill_callback progress, void *arg,
                             struct dc_err *err);

/*
 * Runs a fill, and returns when it has ended. Any thread can call this, and several at once.
 * `spec->group` must be NULL.
 *
 * `progress` may be NULL. It is called with `arg` on the calling thread: before the first
 * write, and then every 100 ms, even if nothing has changed. A last call, whose result is
 * ignored, has the state DC_FILL_ENDED and the final values. If the fill cannot start, there
 * are no calls.
 *
 * Returns 0 if all data is durable and verified. Otherwise returns -1 with one of the errors of
 * dc_fill_start() and its done() callback, such as DC_CANCELLED.
 */
static inline int dc_fill_run(const struct dc_fill_spec *spec, dc_fill_callback progress,
                              void *arg, struct dc_err *err)
{
    return dc_fill_run_sized(spec, sizeof *spec, sizeof spec->source, progress, arg, err);
}

/*
 * The callbacks of a fill. They run on the thread of the event loop. Their `progress` and `err`
 * arguments are valid only during the call.
 */
struct dc_fill_events {
    /* Optional. Called when the progress has changed, at most every 100 ms. */
    void (*progress)(void *arg, const struct dc_fill_progress *progress);

    /*
     * Required. Called exactly once, after the target has been closed. If `err->kind` is DC_OK,
     * all data is durable and verified. The fill is freed when this callback returns. Until
     * then, it ignores dc_fill_cancel() and changes to its limits.
     */
    void (*done)(void *arg, const struct dc_fill_progress *progress, const struct dc_err *err);

    /* Passed to both callbacks as their first argument. */
    void *arg;
};

/*
 * The exported form of dc_fill_start(), for language bindings. The sizes are those of `*spec`,
 * `spec->source` and `*events` as the caller knows them (see decant/api.h).
 */
DC_API int dc_fill_start_sized(struct dc_loop *loop, const struct dc_fill_spec *spec,
                               size_t spec_size, size_t source_size,
                               const struct dc_fill_events *events, size_t events_size,
                               struct dc_fill **ret, struct dc_err *err);

/*
 * Starts a fill on `loop`. `spec`, its strings and `events` are copied. Call this on the thread
 * of the loop.
 *
 * Returns 0 and stores the fill in `*ret`. The library owns the fill, and the pointer is valid
 * until done() returns. On failure, returns -1, sets `*err` and never calls done():
 *
 *    DC_BAD_INPUT    `spec` is invalid, or two of its source, target and journal are one file
 *    DC_NO_MEMORY    an allocation failed
 *    DC_UNSUPPORTED  the program was built for another minor version of the library
 *
 * Errors of the source and the target are reported to done(). These include DC_BUSY if the
 * target is mounted or in use, and DC_NO_SPACE if it is too small. If the size of the image is
 * known, DC_NO_SPACE is reported before the first write and states the required size.
 * DC_CHANGED means that a local source is mounted read-write or has another writer, and
 * DC_PRECONDITION that the target or journal is one of its files, such as a VMDK extent.
 */
static inline int dc_fill_start(struct dc_loop *loop, const struct dc_fill_spec *spec,
                                const struct dc_fill_events *events, struct dc_fill **ret,
                                struct dc_err *err)
{
    return dc_fill_start_sized(loop, spec, sizeof *spec, sizeof spec->source, events,
                               sizeof *events, ret, err);
}

/*
 * Changes the download rate limit of a running fill. 0 removes the limit. Call this on the
 * thread of the fill's loop.
 */
DC_API void dc_fill_limit(struct dc_fill *fill, uint64_t bytes_per_s);

/*
 * Changes the connection limit of a running fill, replacing `connections` in its spec. 0
 * selects the default. Call this on the thread of the fill's loop.
 */
DC_API void dc_fill_allow_connections(struct dc_fill *fill, unsigned connections);

/*
 * Asks a fill to stop, and returns at once. Keep running the loop: done() is called with
 * DC_CANCELLED when no I/O is in flight. Call this on the thread of the fill's loop.
 */
DC_API void dc_fill_cancel(struct dc_fill *fill);

/*
 * Creates a group in which fills of the same source share one download. A fill that starts
 * while another is downloading writes from that fill's buffers, and copies the part that it
 * missed from that fill's target.
 *
 * Two fills share only if their URL, credentials, headers, certificates, rate limit, address
 * lists, checksum, validator, format and `verify` are equal. Fills into a directory, fills from
 * a stream or a local file, and fills with `keep_tail` never share.
 *
 * An error of the source fails all fills that share it. If the downloading fill is cancelled or
 * its target fails, the others restart and one of them downloads. Each fill with a
 * `journal_path` keeps its own journal, and resumes from it if possible. Otherwise its
 * `durable` count drops when it restarts. The downloading fill does not end until the others
 * have what they need from it, and it alone counts the shared data in `pulled`.
 *
 * Returns 0 and stores the group in `*ret`; free it with dc_fill_group_free(). On failure,
 * returns -1 with DC_NO_MEMORY. All fills of a group must run on the same loop.
 */
DC_API int dc_fill_group_new(struct dc_fill_group **ret, struct dc_err *err);

/* Frees a group, on any thread, after all of its fills have ended. `group` may be NULL. */
DC_API void dc_fill_group_free(struct dc_fill_group *group);

/* A running inspection of a source. See dc_probe_start(). */
struct dc_probe;

/* The callback of a probe. It runs on the thread of the event loop. */
struct dc_probe_events {
    /*
     * Required. Called exactly once, unless the probe is cancelled. `info` describes the source
     * if `err->kind` is DC_OK, or if it is DC_UNSUPPORTED, which means that a fill would reject
     * the source. Both pointers are valid only during the call.
     */
    void (*done)(void *arg, const struct dc_source_info *info, const struct dc_err *err);

    /* Passed to done() as its first argument. */
    void *arg;
};

/*
 * The exported form of dc_probe_start(), for language bindings. The sizes are those of `*spec`
 * and `*events` as the caller knows them (see decant/api.h).
 */
DC_API int dc_probe_start_sized(struct dc_loop *loop, const struct dc_source_spec *spec,
                                size_t spec_size, const struct dc_probe_events *events,
                                size_t events_size, struct dc_probe **ret, struct dc_err *err);

/*
 * Starts a probe, which reads enough of a source to report its format and size. `spec`, its
 * strings and `events` are copied. Call this on the thread of `loop`.
 *
 * Returns 0 and stores the probe in `*ret`. The library frees the probe when done() returns.
 * On failure, returns -1, sets `*err` as dc_fill_start() does, and never calls done().
 * Errors of the source are reported to done().
 */
static inline int dc_probe_start(struct dc_loop *loop, const struct dc_source_spec *spec,
                                 const struct dc_probe_events *events, struct dc_probe **ret,
                                 struct dc_err *err)
{
    return dc_probe_start_sized(loop, spec, sizeof *spec, events, sizeof *events, ret, err);
}

/*
 * Stops and frees a probe without calling its done() callback. Call this on the thread of the
 * probe's loop. During done(), it has no effect.
 */
DC_API void dc_probe_cancel(struct dc_probe *probe);

DC_API_END
