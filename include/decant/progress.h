// SPDX-License-Identifier: Apache-2.0
/* decant/progress.h - the progress that a fill reports to its callbacks. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* The phase of a fill. Later versions may add phases; treat those as "still running". */
enum dc_fill_state {
    DC_FILL_OPENING,
    DC_FILL_WRITING,
    DC_FILL_FLUSHING,
    DC_FILL_VERIFYING,
    DC_FILL_ENDED,
};

/* The resource that a stalled fill is waiting for. */
enum dc_fill_wait {
    DC_WAIT_SOURCE, /* The source is not delivering data. */
    DC_WAIT_TARGET, /* The target has completed no write or flush for several seconds. */
    DC_WAIT_MEMORY, /* Other fills are using the agent's buffer memory. */
    DC_WAIT_SLOT,   /* The agent runs as many fills as it allows, in all or for a namespace. */
};

/* The owner, permissions and modification time of a file. */
struct dc_file_stat {
    uint32_t uid, gid;
    uint32_t mode; /* The permissions, with the set-ID and sticky bits. */
    uint32_t mtime_ns;
    int64_t mtime_s;
};

/* Describes the backup of a directory that contained only the file disk.img. */
struct dc_disk_file_record {
    bool is_recorded; /* The source is such a backup. */
    struct dc_file_stat file, directory;
};

/*
 * A snapshot of a fill's progress. Only the `durable` bytes survive a crash. The counts drop if
 * the source has to be read again from the start, which counts as a retry.
 */
struct dc_fill_progress {
    enum dc_fill_state state;
    uint64_t total; /* The size of the source before decompression, or 0 if unknown. */
    uint64_t image; /* The virtual size of the image, or 0 while it is unknown. */
    /* Bytes read from the source before decompression, or skipped by a resumed restore. */
    uint64_t pulled;
    uint64_t written;  /* Bytes of the target whose writes have completed. */
    uint64_t durable;  /* Bytes of the target that are flushed to stable storage. */
    uint64_t zero;     /* The part of `written` that was zeroed, inside or after the image. */
    uint64_t resumed;  /* The part of `durable` that an earlier run wrote. */
    uint64_t verified; /* Bytes of the target that have been read back. */

    /* How often the download has been retried. */
    uint32_t retries;

    /* The number of connections that are currently reading the source. */
    unsigned connections;

    /* The fill found a journal, but started over because the source has changed. */
    bool restarted;

    /* A journal records the progress, so another fill can resume. Valid in DC_FILL_ENDED. */
    bool resumable;

    /* The previous contents of the target may have been modified. */
    bool touched;

    /*
     * The write mechanism, as a static string: "uring", "threads" or "archive". NULL until one
     * has been chosen.
     */
    const char *engine;

    /* The format of the source, or "" if unknown. */
    char format[16];

    /* The ID of the fill whose download this fill shares, or "" if it downloads by itself. */
    char shared_with[65];

    /*
     * The checksum of the source before decompression, as "sha256:HEX". Set on success if the
     * spec has a `checksum`, and "" otherwise.
     */
    char digest[160];

    /* Identifies the version of the source, for example by its ETag or Last-Modified date. */
    char validator[256];

    /* A message for people about parts of the source that were skipped, or "". */
    char note[320];

    /* A message that explains a stall of several seconds, or "" if the fill is not stalled. */
    char waits[256];

    /* The number of files in a DC_SOURCE_FILES source. 0 for other sources. */
    uint64_t files;

    /* The number of files of a DC_SOURCE_FILES source that have been written. */
    uint64_t files_done;

    /* The cause of the stall that `waits` describes. */
    enum dc_fill_wait waits_for;

    /* The number of written files for which the source provides no checksum. */
    uint64_t files_unverified;

    /*
     * A checksum of the target's contents, excluding trailing zeros. Set on success if the spec
     * has `sums_content`, and "" otherwise.
     */
    char content_sum[48];

    /*
     * The `resumed` bytes are not written again, but the source has to be read from its start,
     * for example because it is compressed.
     */
    bool downloads_again;

    /*
     * The number of restored files and directories that were compared with the backup's table
     * of files. Set on success if the spec has `verify`, and the backup has a table.
     */
    uint64_t files_compared;

    /*
     * A message for people that lists the differences from that table which the target's
     * storage, the caller's permissions or the spec have caused, or that explains why the table
     * could not be used. Otherwise "".
     */
    char differences[320];

    /*
     * Such a backup is a disk, so a fill into a directory fails before it writes anything. To
     * restore the directory, fill its disk.img as a DC_TARGET_FILE, and apply this metadata.
     */
    struct dc_disk_file_record disk_file;
};
