// SPDX-License-Identifier: Apache-2.0
/*
 * decant/fill.h - fill one volume from one source: the engine's front door.
 *
 * A fill lives on a dc_loop (decant/loop.h) and belongs to that loop's thread. Many fills
 * share one loop; each owns its sink, its buffers and its connections. Memory is fixed at start.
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
struct dc_fill;
struct dc_fill_group;

enum dc_target_kind {
    DC_TARGET_DEVICE,    /* a block device, opened exclusively; its tail is zeroed        */
    DC_TARGET_FILE,      /* a regular file, made or replaced; sparse where the image is   */
    DC_TARGET_DIRECTORY, /* for an archive, which is unpacked into it, or DC_SOURCE_FILES */
};

enum dc_engine {
    DC_ENGINE_AUTO,    /* io_uring, and threads where it is not allowed */
    DC_ENGINE_URING,   /* DC_DEVICE where it is not allowed           */
    DC_ENGINE_THREADS, /* pwrite(2) in a few threads                    */
};

struct dc_fill_spec {
    const char *id; /* for logs; at most 64 bytes */
    struct dc_source_spec source;
    enum dc_target_kind target;
    const char *target_path;
    /*
     * FILE: the size that the file gets, when the image is not larger; 0: the image's.
     * FILE: max_bytes: an image above it is refused before the first write; 0: no limit.
     */
    uint64_t file_bytes, max_bytes;
    /*
     * "sha256:HEX" of the bytes as served; "sha256": computed, not compared; NULL: neither. It
     * costs a thread of its own.
     */
    const char *checksum;
    const char *validator; /* the source must still be this one; NULL: any                   */
    const char *
        format; /* "raw", "qcow2", "vmdk", "vdi", "vhd" or "vhdx", once unpacked; NULL: by its magic */
    uint64_t memory_bytes; /* for buffers; 0: 64 MiB at most, less where that is as fast, and
                              up to 136 MiB more where xz -9 or zstd --long ask for it */
    enum dc_engine engine;
    unsigned connections; /* at most, where several are faster; 0: 32                        */
    /*
     * Where a fill that is killed goes on: a file of its own, which the fill makes, keeps up to
     * date and removes once it has ended well; NULL: none. Another source or target in it is
     * DC_PRECONDITION; a source or a target that has changed starts over. Without
     * journal_target and group, a fill that has resumed reads the image back at its end.
     */
    const char *journal_path;
    /* Names the target in it, where its path may change; cut at 255 bytes; NULL: the path. */
    const char *journal_target;
    /* Where a qcow2 image that cannot be read by range puts aside what it needs later; NULL, 0:
     * /var/tmp, 4 GiB at most. Usual images need little. */
    const char *spill_dir;
    uint64_t spill_bytes;
    bool verify;      /* read everything back at the end: DC_DEVICE when it differs          */
    bool preallocate; /* FILE: take the space before the first write; DEVICE: write all zeros */
    bool keep_tail;   /* DEVICE: leave alone what is behind the image                        */
    bool device_nodes; /* DIRECTORY: unpack device nodes and fifos too                       */
    bool
        outside_links; /* has no effect: symbolic links are unpacked as they are                */
    /* Without memory_bytes: use the further 136 MiB for speed, for parallel xz and distant servers. */
    bool fast_unpack;
    uint32_t retry_max_ms; /* the longest wait before a retry of the download; 0: 10 s       */
    struct dc_fill_group *group; /* fills with which it may share a download; NULL: none     */
    /*
     * DC_SOURCE_FILES. Such a fill keeps files and journal in the folder .decant-files of the target until all is verified; the next
     * fill goes on with that. It replaces nothing: a name that the target has already is DC_EXISTS. Owner and modes also override those in an archive.
     */
    const char *owner;                  /* "UID:GID" of files and folders; NULL: the caller's */
    uint32_t file_mode, directory_mode; /* permissions; 0: 0644 and 0755 */
    /* DEVICE: the caller knows that all of it reads as zeros, so none are written. */
    bool reads_as_zeros;
    bool sums_content; /* DEVICE, FILE: the progress gets content_sum */
    /*
     * DIRECTORY: the size of the volume. Files and folders are counted against it, because not
     * all storage enforces it: DC_NO_SPACE. 0: the file system alone decides.
     */
    uint64_t volume_bytes;
    /*
     * DEVICE: space beyond the image is zeroed only up to this offset, a multiple of 4096, and
     * holes are zeroed without being read first. Unlike keep_tail, this promises nothing about
     * the rest of the device, so downloads can be shared. 0: up to the end of the device.
     * Ignored with preallocate.
     */
    uint64_t zero_limit;
};

struct dc_fill_events {
    /* Optional. Something changed; at most every 100 ms. */
    void (*progress)(void *arg, const struct dc_fill_progress *progress);
    /*
     * Required. Exactly once: everything is durable and verified (DC_OK), or why not. Nothing
     * of the target is open any more. The fill is freed on return.
     */
    void (*done)(void *arg, const struct dc_fill_progress *progress, const struct dc_err *err);
    void *arg;
};

/* dc_fill_start(), with the sizes of the structs as its caller was compiled: see decant/api.h. */
DC_API int dc_fill_start_sized(struct dc_loop *loop, const struct dc_fill_spec *spec,
                               size_t spec_size, size_t source_size,
                               const struct dc_fill_events *events, size_t events_size,
                               struct dc_fill **ret, struct dc_err *err);

/*
 * Start. Wrong specs fail at once (DC_BAD_INPUT); what the world answers comes through done().
 * Strings in spec are copied. A target that is mounted or held by somebody is DC_BUSY; one that
 * is too small is DC_NO_SPACE and says the size that is needed, before the first write.
 */
static inline int dc_fill_start(struct dc_loop *loop, const struct dc_fill_spec *spec,
                                const struct dc_fill_events *events, struct dc_fill **ret,
                                struct dc_err *err)
{
    return dc_fill_start_sized(loop, spec, sizeof *spec, sizeof spec->source, events,
                               sizeof *events, ret, err);
}

/* From now on its download comes no faster than this, in bytes a second; 0: no limit. */
DC_API void dc_fill_limit(struct dc_fill *fill, uint64_t bytes_per_s);
/* From here on it has at most so many connections, in place of dc_fill_spec.connections. */
DC_API void dc_fill_allow_connections(struct dc_fill *fill, unsigned connections);
/* Ask it to end; done() comes with DC_CANCELLED once nothing is in flight. */
DC_API void dc_fill_cancel(struct dc_fill *fill);

/* --- Sharing a download --- */

/*
 * Fills that name one group share downloads among them: one that starts while another one reads
 * the same source writes from its buffers, and copies from its target what has passed already.
 * Which source is the same, the fills see: url, credentials, headers, certificates, rate, address
 * lists, checksum, validator, format and verify have to be equal. Archives, streams, volumes that
 * keep their tail and fills whose journal is there already read for themselves.
 *
 * Whatever happens to one of them is its own: when the one that reads is cancelled, or its target
 * fails, the others start anew and one of them reads. Only what is wrong with the source is wrong
 * for all. A fill that shares keeps no journal; its `pulled` is 0, and `durable` falls back when
 * it starts anew. The one that reads ends no sooner than the others have what they need of it.
 *
 * All fills of a group are on one loop. Freed when none of them runs; NULL is allowed.
 */
DC_API int dc_fill_group_new(struct dc_fill_group **ret, struct dc_err *err);
DC_API void dc_fill_group_free(struct dc_fill_group *group);

/* --- Looking without writing --- */

struct dc_probe;

struct dc_probe_events {
    /* Exactly once. err DC_OK: info is set. DC_UNSUPPORTED: info is set, a fill would be refused. */
    void (*done)(void *arg, const struct dc_source_info *info, const struct dc_err *err);
    void *arg;
};

DC_API int dc_probe_start_sized(struct dc_loop *loop, const struct dc_source_spec *spec,
                                size_t spec_size, const struct dc_probe_events *events,
                                size_t events_size, struct dc_probe **ret, struct dc_err *err);
static inline int dc_probe_start(struct dc_loop *loop, const struct dc_source_spec *spec,
                                 const struct dc_probe_events *events, struct dc_probe **ret,
                                 struct dc_err *err)
{
    return dc_probe_start_sized(loop, spec, sizeof *spec, events, sizeof *events, ret, err);
}

DC_API void dc_probe_cancel(struct dc_probe *probe); /* no callback any more */

DC_API_END
