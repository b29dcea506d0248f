// SPDX-License-Identifier: Apache-2.0
/*
 * export/volume_call.h - the calls through which an export reads a volume that another process
 * has opened.
 *
 *   remote_disk.c -> [call_socket.c, out of the sandbox] -> node/export/remote_volume.c
 *                 -> ReadVolume -> node/reader/content.c -> disk.c
 *
 * A channel guarantees the lengths that are stated here. The data itself is untrusted.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/volume_content.h"
#include "decant/err.h"
#include "export/tree_file.h"

/* The most data in one reply, and in one ReadVolumeResponse. */
#define DC_VOLUME_CALL_MAX (512u * 1024)

enum dc_volume_operation {
    /* Fails if the volume has changed or can no longer be read. */
    DC_VOLUME_CHECK,
    /* The data is a struct dc_volume_info. */
    DC_VOLUME_DESCRIBE,
    /* Returns data at `off` or else the run of `zeros` there. Neither is empty. */
    DC_VOLUME_READ,
    /* Returns the `limit` bytes at `off`, and reads nothing else. */
    DC_VOLUME_READ_RANGE,
    /*
     * Splits a tree into at most `limit` blocks. The data is the part at `off` of a list of
     * `total` bytes: the `starts` of a struct dc_tree_cuts, in little-endian order.
     */
    DC_VOLUME_CUT,
    /* Reads the file `path` at `off`, like dc_tree_file_read(). */
    DC_VOLUME_READ_FILE,
    /*
     * Describes the files of a tree that end before byte `limit` of its archive, starting with
     * number `off` of `total`. See push/table_recorder.h.
     */
    DC_VOLUME_RECORD,
    /*
     * Lists the members of a tree's archive, starting with number `off` of `total`. See
     * push/incremental/member_listing.h.
     */
    DC_VOLUME_LIST,
    /*
     * Returns the next frames of a live volume, like dc_live_stream_read(). Such a volume
     * supports no other way of reading.
     */
    DC_VOLUME_READ_LIVE,
};

struct dc_volume_info {
    uint64_t size;
    bool is_tree;
    /* 0 unless the volume is read while in use. This number and `size` are then estimates. */
    uint64_t live_entries;
    struct dc_volume_content content;
};

struct dc_volume_call {
    enum dc_volume_operation operation;
    uint64_t off, limit;
    /* The size of the buffer for the data, at most DC_VOLUME_CALL_MAX. */
    size_t cap;
    const char *path;
};

struct dc_volume_reply {
    size_t len; /* Bytes of data. */
    uint64_t total, zeros, block_pieces;
    /* DC_VOLUME_RECORD has not reached `limit` yet. */
    bool is_partial;
    struct dc_tree_file file;
};

struct dc_volume_channel {
    /* Runs one call and writes its data to `to`. Thread-safe. */
    int (*call)(struct dc_volume_channel *c, const struct dc_volume_call *call, void *to,
                struct dc_volume_reply *ret, struct dc_err *err);
};

static inline int dc_fail_invalid_reply(const char *what, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the reader pod sent an invalid %s", what);
}
