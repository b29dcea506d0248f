// SPDX-License-Identifier: Apache-2.0
/*
 * source/source.h - the first stage of a pipeline, which reads the data and reports its
 * metadata.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/time/backoff.h"
#include "decant/source.h"
#include "decant/stage.h"
#include "source/http/file_version.h"

/* Smaller holes are read as data, because skipping them is not worth an extra request. */
#define SOURCE_HOLE_MIN (64 * 1024ull)

struct dc_http;
struct dc_http_head;
struct dc_loop;
struct dc_registry_client;
struct dc_parallel_ranges;

#define DC_WAIT_REASON_SIZE 256

/*
 * What to do if a resumed HTTP download has the same size but a different ETag or date, which
 * can mean either another mirror or a new version.
 */
enum dc_etag_change {
    DC_ETAG_CHANGE_UNDECIDED, /* Treated as DC_ETAG_CHANGE_FAIL until the caller decides. */
    DC_ETAG_CHANGE_FAIL,      /* Fail with DC_CHANGED. */
    /* The next two values require that this source alone reads the whole file, in order. */
    /* Restart, and check that the bytes received so far are the same. */
    DC_ETAG_CHANGE_COMPARE,
    /* Continue, because the whole file's checksum is verified at the end. */
    DC_ETAG_CHANGE_CONTINUE,
};

/* How an HTTP source may use range requests. */
enum dc_range_policy {
    DC_RANGES_TRUSTED, /* Every seek sends a range request. */
    /*
     * Test ranges first, and keep a paused response as a fallback
     * (source/http/standby_response.h).
     */
    DC_RANGES_TESTED,
    DC_RANGES_TO_RESUME, /* Only to resume a broken download. Seeking is disabled. */
    DC_RANGES_NEVER,     /* A broken download restarts at byte 0. */
};

/* How range requests have affected a download. Higher values override lower ones. */
enum dc_range_outcome {
    DC_RANGES_UNUSED,
    DC_RANGES_JOINED, /* The data was combined from several responses. */
    DC_RANGES_FAILED, /* A range request failed, so a plain GET may succeed. */
};

/* How much of a backup chain's table to download. See source/backup/table.h. */
enum dc_table_use {
    DC_TABLE_USE_NONE,
    DC_TABLE_USE_HEAD,
    DC_TABLE_USE_WHOLE,
};

/* The first member of every source's struct. Close a source with dc_stage_close(). */
struct dc_source {
    struct dc_stage st;
    /*
     * `info` is valid, except for its format. Set by the first DC_PULL_SPAN or DC_PULL_END at
     * the latest.
     */
    bool has_info;
    struct dc_source_info info;
    uint64_t pulled;   /* Bytes delivered. */
    uint64_t buffered; /* Bytes received but not yet delivered. */
    uint32_t retries;  /* Number of reconnections. */
    /* Message that explains a wait of several seconds, or "". */
    char wait_reason[DC_WAIT_REASON_SIZE];
    /*
     * The source failed because the server does not honour ranges, even if it advertised them.
     */
    bool ignores_ranges;
    bool failed_at_range; /* A range request failed, so a plain GET may succeed. */
    /* The server offers ranges but reported no size, so `options.requests_size` may help. */
    bool needs_size_to_seek;
    enum dc_etag_change on_etag_change; /* Set by the caller. */
    size_t head_cache_bytes; /* Set by the caller: size limit for source/http/head_cache.h. */
    /* Set by the caller once it has read the image's tables and will rarely seek back. */
    bool reads_forward;
    uint64_t resumed_bytes; /* Set by the caller: how much an earlier run has written. */
    /* Set by the caller to hold back parallel ranges until dc_source_http_allow_ranges(). */
    bool stays_on_one_connection;
    /* `info.validator` is one mirror's ETag, which other mirrors may not share. */
    bool has_mirror_etag;
    /*
     * The download continued under another validator, so `info.validator` does not cover all
     * the data.
     */
    bool switched_mirror;
    /* All HTTP validators, in dc_version_print() format. If "", use `info.validator`. */
    char validators[DC_VERSION_TEXT];
    /*
     * The file may change while its ETag and Last-Modified stay the same, for example if the
     * server sends only a fixed date in 1970.
     */
    bool has_weak_version;
    /*
     * The checksum requested by `options.checksum`, or "" until it has been computed. For an
     * unencrypted chain, it is only set if the index has the expected checksum.
     */
    char digest[DC_DIGEST_TEXT];
    /* An identifier that changes whenever the content does, or "" if none is available. */
    char version[256];
    /* Implements dc_source_check_unchanged(). NULL if the source needs no such check. */
    enum dc_pull (*check_unchanged)(struct dc_source *src, struct dc_err *err);
    bool was_overwritten; /* The source failed because that check found a change. */
    /*
     * Returns true if a block of a backup chain begins at `off`. The source can seek there
     * although it is not `seekable`, and counts the skipped bytes as pulled. NULL for other
     * sources, and if the server offers no ranges.
     */
    bool (*starts_block)(struct dc_source *src, uint64_t off);
    char index_sha256[DC_SHA256_HEX]; /* For a backup chain: the hash of its stored index. */
    /* For a backup chain whose table was requested in the options. Otherwise NULL. */
    struct dc_table_download *table;
};

/*
 * Call after the last pull, until the result is not DC_PULL_WAIT. Fails with DC_CHANGED if the
 * data may be a mixture of two versions. Afterwards, the source can only be closed.
 */
enum dc_pull dc_source_check_unchanged(struct dc_source *src, struct dc_err *err);

/* Returns the value to pass as `options.validator` to open the same version again. */
const char *dc_source_get_validators(const struct dc_source *src);
/* Copies the validators of `inner` to a source that wraps it. */
void dc_source_copy_version(struct dc_source *src, const struct dc_source *inner);

/*
 * Returns the length of the zero span to deliver from a hole with `left` bytes remaining. It
 * exceeds the span's capacity only if `span->whole_holes` is set.
 */
uint64_t dc_source_zero_span_length(const struct dc_span *span, uint64_t left);

/* Options for reading a source. Initialize with dc_source_options_default(). */
struct dc_source_options {
    const char *validator; /* Required version (copied), or NULL for any. */
    uint64_t total_bytes;  /* Required size, or 0 for any. */
    uint64_t head_bytes;   /* If nonzero, probe only this many bytes, without retries. */
    /* If the server ignores a range, extract the range from the full response. */
    bool accepts_whole_file;
    size_t buffer_bytes; /* Maximum bytes received but not yet pulled. */
    /*
     * How many of the caller's buffers the source may keep to receive into. If 0, it copies
     * from its own buffer.
     */
    unsigned max_kept_buffers;
    /* Shared HTTP client that outlives the source, or NULL for a private one. */
    struct dc_http *http;
    /*
     * Enables parallel range requests (source/http/parallel_ranges.h). Requires `http`. May be
     * NULL.
     */
    struct dc_parallel_ranges *parallel_ranges;
    unsigned receive_threads;  /* For the owner of `http`: see dc_http_allow_threads(). */
    unsigned max_tries;        /* Maximum consecutive retries without progress. */
    struct dc_backoff backoff; /* Delay between retries. */
    uint32_t stall_timeout_s;  /* Used unless the source spec sets a timeout. */
    enum dc_range_policy ranges;
    /* Begin with a range request, because Content-Range contains the size of the file. */
    bool requests_size;
    enum dc_range_outcome *outcome; /* Optional output. Must outlive the source. */
    uint32_t standby_ms;            /* Minimum time between two standby requests. */
    /*
     * The "ALG" or "ALG:HEX" checksum of an encrypted file or of a chain's index, which later
     * stages never see. Copied. May be NULL.
     */
    const char *checksum;
    enum dc_table_use table_use;
    bool detects_overwrite; /* Enables source/http/overwrite_check.h. */
    bool follows_change;    /* The previous attempt failed because the file changed. */
    /* Memory limits for decompressing image layers. See `dc_decode_options`. */
    uint64_t unpack_bytes, history_bytes;
    struct dc_memory_account *memory; /* Account charged for the source's decoders. */
    /*
     * Optional. Called for each local file that the source opens. A source of several files
     * opens all of them once before it delivers data.
     */
    void (*on_file)(void *file_arg, int fd, const char *path);
    void *file_arg;
    /*
     * For registry blobs: supplies credentials and renews them after a 401. Must outlive the
     * source.
     */
    struct dc_registry_client *registry;

    /*
     * For downloads of one file in a directory tree: the initial range to read. A length of 0
     * means the whole file.
     */
    uint64_t window_at, window_bytes;
    /* Read the window in requests of at least this size (source/http/request_limit.h), or 0. */
    uint64_t request_bytes;
    /* The URL pins the content, which the caller verifies. Ranges then need no validator. */
    bool is_immutable;
    bool plain_get; /* Never send a Range header. Requires `accepts_whole_file`. */
    /* Do not retry 401 and 403 as if they meant "too many connections". */
    bool denial_is_final;
    /* For S3: send a HEAD request, so that `on_head` receives the object's checksum. */
    bool only_head;
    /*
     * With `only_head`: the multipart upload part to query (from 1), or 0 for the whole object.
     */
    unsigned part_number;
    bool any_encoding; /* Ignore Content-Encoding, which is just a label set by the uploader. */
    /* Optional callback for the headers of each accepted response. */
    void (*on_head)(void *arg, const struct dc_http_head *head);
    void *arg;
};
void dc_source_options_default(struct dc_source_options *ret);

/*
 * Opens the source described by `spec`, which is copied. An invalid spec fails immediately,
 * while remote errors are reported by pulls. After DC_PULL_WAIT, `waker` runs on `loop`, never
 * inside a pull.
 *
 * A seekable source has a known size, and accepts any offset up to it. An HTTP source also
 * needs a server that supports ranges and sends a strong validator (see source/http/http.c). It
 * can seek before its first response, and can always seek to 0. Sources that share
 * `options->http` must have the same `allow`, `deny` and `bytes_per_s`.
 *
 * Pulls fail with:
 *   DC_NOT_FOUND, DC_DENIED, DC_BAD_INPUT
 *   DC_REMOTE, DC_TIMEOUT  once the retries are exhausted
 *   DC_CHANGED             if the file changes or does not match `options->validator`
 *   DC_UNSUPPORTED         if the server ignores a range, without `accepts_whole_file`
 *
 * A source keeps retrying while others on the same HTTP client make progress, since the server
 * may just be limiting connections. Seeks fail with DC_UNSUPPORTED, DC_BAD_INPUT or
 * DC_NO_MEMORY.
 */
int dc_source_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                   const struct dc_source_options *options, struct dc_waker waker,
                   struct dc_source **ret, struct dc_err *err);

/*
 * The implementations behind dc_source_open(). Files and volumes share one. The caller
 * guarantees that nothing writes to a volume, so a device counts as unchanged if its size is,
 * and a file wherever it is mounted. For a mounted image, the container runtime guarantees that
 * the files have the requested version.
 */
int dc_source_http_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err);
int dc_source_file_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err);
int dc_source_stream_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                          const struct dc_source_options *options, struct dc_waker waker,
                          struct dc_source **ret, struct dc_err *err);
int dc_source_blank_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err);
int dc_source_push_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err);
int dc_source_registry_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                            const struct dc_source_options *options, struct dc_waker waker,
                            struct dc_source **ret, struct dc_err *err);
int dc_source_mounted_image_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                                 const struct dc_source_options *options, struct dc_waker waker,
                                 struct dc_source **ret, struct dc_err *err);

/*
 * Restarts a failed HTTP source at byte 0 with DC_RANGES_TO_RESUME, using its paused response.
 * Borrowed buffers revert to the caller. Returns false if there is no such response, or if
 * `src` is not an HTTP source.
 */
bool dc_source_http_rewind(struct dc_source *src);
/* Lets an HTTP source that stays on one connection use these parallel ranges. */
void dc_source_http_allow_ranges(struct dc_source *src, struct dc_parallel_ranges *ranges);

/*
 * Finds the disk in a mounted image without reading file contents. The caller frees the path in
 * `*ret`.
 */
int dc_source_mounted_image_find(const struct dc_source_spec *spec, char **ret,
                                 struct dc_err *err);

/* Opens an incremental backup, given the URL or path of its index (see chain/names.h). */
int dc_source_chain_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err);

int dc_source_nbd_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_source **ret, struct dc_err *err);
