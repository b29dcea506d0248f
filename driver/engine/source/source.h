// SPDX-License-Identifier: Apache-2.0
/* source/source.h - the first stage of a pipeline, and what it has learnt about its bytes. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/time/backoff.h"
#include "decant/source.h"
#include "decant/stage.h"
#include "source/version.h"

/* Holes below this cost more requests than they save bytes: they are read as data. */
#define SOURCE_HOLE_MIN (64 * 1024ull)

struct dc_http;
struct dc_http_head;
struct dc_loop;
struct dc_registry_client;
struct dc_source_ahead;

#define DC_SOURCE_WAITS 256

/*
 * HTTP: what to do if a response that continues the file has its size, but another ETag or date.
 * Mirrors have validators of their own, and so do new versions of a file.
 */
enum dc_other_tag {
    DC_OTHER_TAG_UNDECIDED, /* as refused, until the owner says which */
    DC_OTHER_TAG_REFUSED,   /* CHANGED */
    /* All of the file that anybody uses comes from this source, from its start to its end ... */
    DC_OTHER_TAG_COMPARED, /* start over: the bytes that had come have to come again */
    DC_OTHER_TAG_CHECKED,  /* go on: a checksum of all is compared at the end */
};

/* HTTP: how a source may use range requests. */
enum dc_range_policy {
    DC_RANGES_TRUSTED,   /* every seek is a request */
    DC_RANGES_TESTED,    /* after a test, and with a standby: source/http_standby.h */
    DC_RANGES_TO_RESUME, /* only after a broken connection; the source cannot seek */
    DC_RANGES_NEVER,     /* a broken download starts over */
};

/* What ranges have done to a download. A later value replaces an earlier one. */
enum dc_range_outcome {
    DC_RANGES_UNUSED,
    DC_RANGES_JOINED, /* its bytes come from several responses */
    DC_RANGES_FAILED, /* it has failed at a range, so a plain GET may succeed */
};

/* First member of every source's own struct. Closed through its stage. */
struct dc_source {
    struct dc_stage st;
    bool known; /* info is set: from the first SPAN or END on; format is not */
    struct dc_source_info info;
    uint64_t pulled;             /* bytes handed out                                          */
    uint64_t held;               /* received after these, and not handed out yet              */
    uint32_t retries;            /* connections after the first                               */
    char waits[DC_SOURCE_WAITS]; /* for what, and until when, once it takes seconds; "": no */
    bool whole_only;      /* it failed as ranges are not served, whatever the server had said */
    bool failed_at_range; /* so a plain GET may succeed */
    enum dc_other_tag other_tag; /* the owner's */
    size_t head_cache_bytes;     /* the owner's: the limit of source/http_head_cache.h */
    bool reads_forward; /* the owner's: it has read all tables, and rarely seeks back */
    bool mirror;  /* info.validator is the ETag of one mirror, and others may have others */
    bool renamed; /* an answer was refused for its ETag alone */
    bool moved; /* it has gone on under another ETag: info.validator is not of all its bytes */
    /* HTTP: all its validators, as in dc_version_print(). "": info.validator is all there is. */
    char validators[DC_VERSION_TEXT];
    /* Another version may have the same validators, such as a date in 1970. */
    bool has_weak_version;
    char digest[DC_DIGEST_TEXT]; /* of options.checksum, once that is compared; else "" */
    char version[256]; /* the same at a later time only if the bytes are; "": nothing is */
};

/* For options.validator of a source that has to be of the same version. */
const char *dc_source_get_validators(const struct dc_source *src);
/* For a source whose bytes come from `inner`. */
void dc_source_copy_version(struct dc_source *src, const struct dc_source *inner);

/* Bytes of zeros to answer with, of `left` that come: all where span wants holes as a whole. */
uint64_t dc_source_hole(const struct dc_span *span, uint64_t left);

/* How a source reads; dc_source_options_default() and then change what should differ. */
struct dc_source_options {
    const char *validator; /* the source must still be this one; NULL: any. Copied     */
    uint64_t total_bytes;  /* and have so many bytes; 0: any                             */
    uint64_t head_bytes;   /* only the first bytes, and no retry; 0: all               */
    bool skips;           /* a window that is answered with the whole file is cut out of that */
    size_t buffer_bytes;  /* received and not yet pulled, at most                     */
    unsigned keeps;       /* borrowed buffers that it may keep; 0: it copies from its own */
    struct dc_http *http; /* connections to share, outlives it; NULL: its own         */
    struct dc_source_ahead *ahead; /* with that: see source/ahead.h; NULL: one stream */
    unsigned max_tries;        /* failures in a row without progress before it gives up    */
    struct dc_backoff backoff; /* between them                                             */
    uint32_t stall_timeout_s;  /* unless the spec has one */
    enum dc_range_policy ranges;
    enum dc_range_outcome *outcome; /* outlives the source; NULL: nobody asks */
    uint32_t standby_ms;            /* after which a standby is replaced */
    /* With a key: "ALG" or "ALG:HEX" of the encrypted file, or index, which only the source sees; NULL: none. Copied. */
    const char *checksum;
    /* REGISTRY: for unpacking layers, and history_bytes as in dc_decode_options. */
    uint64_t unpack_bytes, history_bytes;
    struct dc_memory_account *memory; /* of its decoders */
    /* HTTP, for a blob: supplies the credentials, renews them after a 401, and outlives the source. */
    struct dc_registry_client *registry;

    /* HTTP, for one of many files. */
    uint64_t window_at, window_bytes; /* as after a seek; 0 bytes: the whole file */
    bool plain_get;                   /* with skips: never send a Range header */
    bool denial_is_final;             /* 401 and 403 do not mean "too many connections" */
    bool only_head; /* S3: it has no bytes, and on_head() gets the head with the checksum */
    unsigned part_number; /* with that: of this part of a multipart upload, from 1; 0: of all */
    bool any_encoding;    /* Content-Encoding is only what the uploader has labelled it with */
    void (*on_head)(
        void *arg,
        const struct dc_http_head *head); /* of each answer that is taken; NULL: none */
    void *arg;
};
void dc_source_options_default(struct dc_source_options *ret);

/*
 * Open the source that spec names; spec is copied. Wrong specs fail at once, what the world
 * answers comes from the pulls. waker runs on loop, never inside a pull, after a pull has
 * answered WAIT.
 *
 * A source whose info says seekable takes any offset up to served_bytes. HTTP also before the
 * first answer, which then is that of the window; it is seekable when the server offers ranges
 * and has a validator that holds its parts together (see source/http.c), and may always be read
 * from 0 again. All sources on options->http bring the same allow, deny and bytes_per_s.
 *
 * Failures of pulls: NOT_FOUND, DENIED, BAD_INPUT; REMOTE, TIMEOUT once the retries are used up;
 * CHANGED when it is not what it was at the start, or not options->validator; UNSUPPORTED when a
 * window is answered with the whole file, unless options->skips. While others on options->http bring bytes,
 * a source does not give up: the server may only want fewer connections. Of seeks: UNSUPPORTED, BAD_INPUT, NO_MEMORY.
 */
int dc_source_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                   const struct dc_source_options *options, struct dc_waker waker,
                   struct dc_source **ret, struct dc_err *err);

/*
 * What dc_source_open() chooses from, by kind. FILE and VOLUME are one: of a volume its owner promises
 * that nobody writes it, so a device, which has no version of its own, is the same one as long as it
 * has its size, and a file wherever it is mounted. MOUNTED_IMAGE: the container runtime promises that the
 * files are those of the image, so they are of the version that is asked for.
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
 * After a failure: restart the source at byte 0 with DC_RANGES_TO_RESUME, on the response that it
 * still holds. False: it holds none, or is no HTTP source. Kept buffers are the caller's again.
 */
bool dc_source_http_rewind(struct dc_source *src);

/* MOUNTED_IMAGE: the path of its disk, from malloc. Only names are read. */
int dc_source_mounted_image_find(const struct dc_source_spec *spec, char **ret,
                                 struct dc_err *err);

/* Of HTTP and FILE, where the url is that of an index: chain/names.h. */
int dc_source_chain_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err);

int dc_source_nbd_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_source **ret, struct dc_err *err);
