// SPDX-License-Identifier: Apache-2.0
/* files/layer_prefetch.c - a queue of pieces, their requests and their memory. */
#include "files/layer_prefetch.h"

#include <string.h>

#include "base/num.h"
#include "files/proxy_test.h"
#include "net/http.h"
#include "source/http/parallel_ranges.h"
#include "source/http/reorder_window.h"

#define PIECE_MIN_BYTES DC_MIB
/* With ranges, this much keeps all connections busy. A crash loses what is in the window. */
#define RANGES_WINDOW_BYTES (64 * DC_MIB)
/* The buffers of an HTTP source and of curl. */
#define CONNECTION_BYTES (448 * DC_KIB)
/* The window uses huge pages. */
#define HUGE_PAGE_BYTES (2 * DC_MIB)
/* What the decoder of the first layer is expected to need. */
#define DECODER_BYTES (24 * DC_MIB)

enum {
    PIECES_MAX = 256,
    /* Under a rate limit, more connections gain nothing, so only this much time is buffered. */
    LIMITED_WINDOW_S = 2,
    /* Just enough for a source to keep retrying while other connections make progress. */
    PIECE_TRIES = 4,
};

/* In order of preference. The mode never returns to an earlier one. */
enum prefetch_mode {
    PREFETCH_RANGES,
    PREFETCH_WHOLE_LAYERS,
    PREFETCH_NO_MORE, /* A request has failed. The pieces before it remain. */
    PREFETCH_STOPPED,
};

enum piece_state { PIECE_QUEUED, PIECE_REQUESTED, PIECE_ANSWERED, PIECE_COMPLETE };

struct piece {
    const struct dc_oci_blob *blob;
    uint64_t from, bytes; /* Its range in the archive. */
    uint64_t place;       /* Its offset in the window. */
    uint64_t received;
    enum piece_state state;
    bool got_whole_layer; /* The server has ignored the range. */
    unsigned slowdowns;   /* The value of `layer_prefetch.slowdowns` at its request. */
    struct dc_source *source;
    /* An earlier piece with the same content, which replaces the request. NULL once copied. */
    const struct piece *original;
};

/* What the caller downloads of the current archive without pieces. */
enum caller_download {
    CALLER_DOWNLOADS_NOTHING,
    CALLER_USES_ONE_CONNECTION,
    /* A large archive gets all connections and the memory, for its own parallel ranges. */
    CALLER_USES_ALL,
};

struct layer_prefetch {
    struct lister *lister;
    enum prefetch_mode mode;
    struct proxy_test proxy_test;

    const struct dc_oci_blob *current; /* NULL before the first archive. */
    enum caller_download caller;
    bool lends_ranges; /* The caller uses the options from layer_prefetch_get_rest_options(). */
    bool is_joined;    /* The current archive may consist of several responses. */
    bool is_awaited;   /* The last read returned DC_PULL_WAIT. */

    /* The first byte that has no piece. */
    const struct dc_oci_blob *next;
    uint64_t next_from;
    struct piece pieces[PIECES_MAX]; /* A ring. */
    unsigned first, n;

    struct reorder_window window; /* Not mapped while `memory.bytes` is 0. */
    uint64_t start, end;          /* The offsets in it of the unread pieces. */
    struct dc_memory_charge memory;
    uint64_t others_bytes;  /* The most that the account's other users have needed. */
    uint64_t granted_bytes; /* What the account had granted when it refused more. */

    unsigned connections, running;
    /* Halved whenever the server makes requests wait, and slowly raised again. */
    unsigned tolerated, slowdowns, successes;
    uint64_t received, delivered;
    uint32_t retries;
};

static unsigned find_slot(const struct layer_prefetch *p, unsigned i)
{
    return (p->first + i) % PIECES_MAX;
}

static struct piece *get_piece(struct layer_prefetch *p, unsigned i)
{
    return &p->pieces[find_slot(p, i)];
}

static bool is_range(const struct piece *piece)
{
    return piece->bytes < piece->blob->bytes;
}

static bool is_large(const struct dc_oci_blob *blob)
{
    return blob->bytes > STAGING_STREAM_MAX;
}

/* --- Discarding pieces --- */

static void close_request(struct layer_prefetch *p, struct piece *piece)
{
    if (!piece->source)
        return;
    p->running--;
    p->retries += piece->source->retries;
    dc_stage_close(&dc_steal(piece->source)->st);
}

/* Leaves the rest of the current archive to the caller. */
static void skip_current_layer(struct layer_prefetch *p)
{
    p->caller = is_large(p->current) ? CALLER_USES_ALL : CALLER_USES_ONE_CONNECTION;
    if (p->next <= p->current) {
        p->next = p->current + 1;
        p->next_from = 0;
    }
}

/* Discards all but the first `n` pieces, so that they can be queued again. */
static void truncate_queue(struct layer_prefetch *p, unsigned n)
{
    if (n == p->n)
        return;
    const struct piece *piece = get_piece(p, n);
    const bool is_begun = piece->place < p->start;

    p->next = piece->blob;
    p->next_from = piece->from;
    p->end = DC_MAX(piece->place, p->start);
    while (p->n > n)
        close_request(p, get_piece(p, --p->n));
    if (p->next == p->current &&
        (is_begun || p->mode != PREFETCH_RANGES || p->caller != CALLER_DOWNLOADS_NOTHING))
        skip_current_layer(p);
}

static void close_window(struct layer_prefetch *p)
{
    truncate_queue(p, 0);
    if (p->memory.bytes > 0)
        reorder_window_done(&p->window);
    dc_memory_release(&p->memory);
}

/* --- Memory --- */

static uint64_t get_window_bytes(const struct layer_prefetch *p)
{
    const struct lister_access *a = &p->lister->access;
    const uint64_t rate = a->spec->bytes_per_s;
    uint64_t bytes = a->parallel_ranges->window_bytes;

    if (p->mode == PREFETCH_RANGES)
        bytes = DC_MIN(bytes, RANGES_WINDOW_BYTES);
    return rate > 0 && rate < bytes / LIMITED_WINDOW_S ? rate * LIMITED_WINDOW_S : bytes;
}

static uint64_t get_memory_limit(const struct layer_prefetch *p)
{
    const uint64_t all = p->lister->access.parallel_ranges->account_limit;

    return DC_MIN(all - DC_MIN(p->others_bytes, all), p->granted_bytes);
}

/* Gives up the window if a decoder has taken the memory that it was meant to have. */
static void yield_memory(struct layer_prefetch *p)
{
    if (p->memory.account)
        p->others_bytes = DC_MAX(p->others_bytes, p->memory.account->used - p->memory.bytes);
    if (p->memory.bytes > get_memory_limit(p) || (p->caller == CALLER_USES_ALL && p->n == 0))
        close_window(p);
}

/* Returns false if there is no memory for another piece. */
static bool reserve_memory(struct layer_prefetch *p, uint64_t piece_bytes)
{
    const uint64_t window = get_window_bytes(p), used = p->end - p->start;
    const bool is_mapped = p->memory.bytes > 0;

    if (p->n == PIECES_MAX || piece_bytes > window - DC_MIN(used, window))
        return false;
    const uint64_t bytes = ((used + piece_bytes) / HUGE_PAGE_BYTES + 1) * HUGE_PAGE_BYTES +
                           DC_MIN(p->n + 1, p->connections) * CONNECTION_BYTES;
    if (bytes > get_memory_limit(p))
        return false;
    if (dc_memory_grow(&p->memory, bytes, &(struct dc_err){0}) != 0) {
        p->granted_bytes = p->memory.bytes;
        return false;
    }
    if (is_mapped || reorder_window_init(&p->window, p->start,
                                         p->lister->access.parallel_ranges->window_bytes))
        return true;
    dc_memory_release(&p->memory);
    p->granted_bytes = 0;
    return false;
}

/* --- Queueing pieces --- */

/* Divides the rest of the next archive evenly, into pieces that give each connection one. */
static uint64_t choose_piece_bytes(const struct layer_prefetch *p)
{
    const uint64_t left = p->next->bytes - p->next_from;
    const uint64_t window = DC_MIN(get_window_bytes(p), get_memory_limit(p));
    const uint64_t most = DC_MAX(window / p->connections, PIECE_MIN_BYTES);

    return p->mode == PREFETCH_RANGES ? left / ((left - 1) / most + 1) : left;
}

/* Returns false while it is unknown whether ranges would make a cache fetch a layer again. */
static bool choose_mode_for_proxy(struct layer_prefetch *p)
{
    const struct file_entry blob = {.size = p->next->bytes, .digest = p->next->digest};

    if (choose_piece_bytes(p) == blob.size ||
        !dc_http_has_reached_nginx(p->lister->access.http))
        return true;
    proxy_test_start(&p->proxy_test, &blob);
    if (p->proxy_test.verdict == PROXY_REQUEST_WHOLE_FILES)
        p->mode = PREFETCH_WHOLE_LAYERS;
    return p->proxy_test.verdict != PROXY_TESTING;
}

/* If such a request fails, all later pieces are discarded. */
static bool has_unanswered_range(const struct layer_prefetch *p)
{
    for (unsigned i = 0; i < p->n; i++) {
        const struct piece *piece = &p->pieces[find_slot(p, i)];

        if (is_range(piece) && piece->state < PIECE_ANSWERED)
            return true;
    }
    return false;
}

static bool may_queue(const struct layer_prefetch *p)
{
    const struct file_list *list = p->lister->list;

    if (p->mode >= PREFETCH_NO_MORE || p->caller == CALLER_USES_ALL || p->connections == 1 ||
        p->next == list->archives + list->n_archives || p->next->bytes == 0)
        return false;
    return p->mode == PREFETCH_RANGES ||
           (p->next != p->current && p->next_from == 0 && !has_unanswered_range(p));
}

/* Returns an unread piece with the same content, if the list repeats a layer. */
static const struct piece *find_original(struct layer_prefetch *p, const struct piece *piece)
{
    for (unsigned i = 0; i < p->n; i++) {
        const struct piece *other = get_piece(p, i);

        if (other->from == piece->from && other->bytes == piece->bytes &&
            other->place >= p->start && other->blob->bytes == piece->blob->bytes &&
            strcmp(other->blob->digest, piece->blob->digest) == 0)
            return other;
    }
    return NULL;
}

static void queue_pieces(struct layer_prefetch *p)
{
    while (may_queue(p) && choose_mode_for_proxy(p) && may_queue(p)) {
        const uint64_t bytes = choose_piece_bytes(p);

        if (!reserve_memory(p, bytes))
            return;
        struct piece piece = {
            .blob = p->next, .from = p->next_from, .bytes = bytes, .place = p->end};
        piece.original = find_original(p, &piece);
        *get_piece(p, p->n++) = piece;
        p->end += bytes;
        p->next_from += bytes;
        if (p->next_from == p->next->bytes) {
            p->next++;
            p->next_from = 0;
        }
    }
}

/* --- Requests --- */

static void on_piece_head(void *arg, const struct dc_http_head *head)
{
    struct piece *piece = arg;

    piece->got_whole_layer |= is_range(piece) && head->status != 206;
    if (!piece->got_whole_layer)
        piece->state = PIECE_ANSWERED;
}

static bool request_piece(struct layer_prefetch *p, struct piece *piece)
{
    const struct file_entry blob = {.size = piece->blob->bytes, .digest = piece->blob->digest};
    struct dc_source_options options = p->lister->access.options;

    options.window_at = piece->from;
    options.window_bytes = is_range(piece) ? piece->bytes : 0;
    options.max_tries = PIECE_TRIES;
    options.on_head = on_piece_head;
    options.arg = piece;
    piece->state = PIECE_REQUESTED;
    piece->slowdowns = p->slowdowns;
    if (lister_open_file(p->lister, &blob, &options, &piece->source, &(struct dc_err){0}) != 0)
        return false;
    p->running++;
    return true;
}

static void adapt_connections(struct layer_prefetch *p, const struct piece *piece)
{
    if (piece->source->wait_reason[0] && piece->slowdowns == p->slowdowns) {
        p->tolerated = DC_MAX(DC_MIN(p->tolerated, p->running) / 2, 1u);
        p->slowdowns++;
        p->successes = 0;
    } else if (piece->state == PIECE_COMPLETE &&
               ++p->successes >= p->tolerated * p->slowdowns) {
        p->tolerated = DC_MIN(p->tolerated + 1, FILES_CONNECTIONS_MAX);
        p->successes = 0;
    }
}

static enum dc_pull pull_into_window(struct layer_prefetch *p, struct piece *piece)
{
    char surplus;
    struct dc_span span = {.buf = &surplus, .cap = 1};
    const bool is_full = piece->received == piece->bytes;

    if (!is_full) {
        span.cap = (size_t)(piece->bytes - piece->received);
        span.buf =
            reorder_window_find_place(&p->window, piece->place + piece->received, &span.cap);
    }
    const enum dc_pull got = dc_stage_pull(&piece->source->st, &span, &(struct dc_err){0});
    if (got == (is_full ? DC_PULL_SPAN : DC_PULL_END)) /* It has the wrong length. */
        return DC_PULL_FAIL;
    if (got == DC_PULL_SPAN) {
        piece->received += span.len;
        p->received += span.len;
    }
    return got;
}

/* Returns false if the piece has failed, and then selects a simpler mode. */
static bool receive_piece(struct layer_prefetch *p, struct piece *piece)
{
    enum dc_pull got = piece->got_whole_layer ? DC_PULL_FAIL : DC_PULL_SPAN;

    while (got == DC_PULL_SPAN)
        got = pull_into_window(p, piece);
    if (got == DC_PULL_FAIL) {
        const bool blames_range =
            is_range(piece) && (piece->got_whole_layer || piece->source->failed_at_range);

        p->mode = DC_MAX(p->mode, blames_range ? PREFETCH_WHOLE_LAYERS : PREFETCH_NO_MORE);
        return false;
    }
    if (got == DC_PULL_END)
        piece->state = PIECE_COMPLETE;
    adapt_connections(p, piece);
    if (got == DC_PULL_END)
        close_request(p, piece);
    return true;
}

static void receive_pieces(struct layer_prefetch *p)
{
    for (unsigned i = 0; i < p->n; i++) {
        if (get_piece(p, i)->source && !receive_piece(p, get_piece(p, i)))
            truncate_queue(p, i);
    }
}

/*
 * Requests the queued pieces in order. A pull-through cache ignores ranges of a layer that it
 * lacks, and fetches it for each request, so the other pieces wait for the first response.
 */
static void request_pieces(struct layer_prefetch *p)
{
    const unsigned reserved = p->caller == CALLER_USES_ONE_CONNECTION;
    const unsigned most = DC_MIN(DC_MAX(p->connections - reserved, 1u), p->tolerated);
    const struct dc_oci_blob *unanswered = NULL;

    for (unsigned i = 0; i < p->n && p->running < most; i++) {
        struct piece *piece = get_piece(p, i);

        if (piece->state == PIECE_QUEUED && !piece->original && piece->blob != unanswered) {
            const bool is_requested = request_piece(p, piece);

            if (!is_requested)
                p->mode = PREFETCH_NO_MORE;
            if (!is_requested || !receive_piece(p, piece))
                truncate_queue(p, i);
        }
        if (piece->from == 0 && piece->state < PIECE_ANSWERED)
            unanswered = piece->blob;
    }
}

static void copy_from_original(struct layer_prefetch *p, struct piece *piece)
{
    const struct piece *original = piece->original;

    while (piece->received < original->received) {
        size_t len = (size_t)(original->received - piece->received);
        const char *data =
            reorder_window_read(&p->window, original->place + piece->received, &len);

        reorder_window_write(&p->window, piece->place + piece->received, data, len);
        piece->received += len;
    }
    piece->state = original->state;
    if (piece->state == PIECE_COMPLETE)
        piece->original = NULL;
}

static void advance(struct layer_prefetch *p)
{
    if (p->mode == PREFETCH_STOPPED)
        return;
    proxy_test_step(&p->proxy_test);
    receive_pieces(p);
    yield_memory(p);
    queue_pieces(p);
    request_pieces(p);
    /* This comes last, because reading frees the data of the originals. */
    for (unsigned i = 0; i < p->n; i++) {
        if (get_piece(p, i)->original)
            copy_from_original(p, get_piece(p, i));
    }
}

/* --- Reading --- */

/* Returns what a read would, and with DC_PULL_SPAN how many bytes are ready. */
static enum dc_pull check_readable(struct layer_prefetch *p, uint64_t *ret)
{
    const struct piece *piece = get_piece(p, 0);

    if (p->n == 0 || piece->blob != p->current)
        return p->next == p->current && p->proxy_test.verdict == PROXY_TESTING ? DC_PULL_WAIT
                                                                               : DC_PULL_END;
    /* The last byte waits for the end of the response, so that its connection can be reused. */
    const uint64_t valid =
        DC_MIN(piece->received, piece->bytes - (piece->state != PIECE_COMPLETE));
    *ret = piece->place + valid - p->start;
    return *ret > 0 ? DC_PULL_SPAN : DC_PULL_WAIT;
}

static void copy_from_window(struct layer_prefetch *p, struct dc_span *span, uint64_t ready)
{
    const struct piece *piece = get_piece(p, 0);
    const size_t wanted = (size_t)DC_MIN(ready, (uint64_t)span->cap);

    reorder_window_copy(&p->window, p->start, span->buf, wanted);
    span->len = wanted;
    p->start += wanted;
    p->delivered += wanted;
    p->is_joined |= is_range(piece);
    reorder_window_advance(&p->window, p->start);
    if (p->start == piece->place + piece->bytes) {
        p->first = find_slot(p, 1);
        p->n--;
    }
}

enum dc_pull layer_prefetch_read(struct layer_prefetch *p, struct dc_span *span)
{
    uint64_t ready = 0;

    if (check_readable(p, &ready) != DC_PULL_SPAN)
        advance(p);
    const enum dc_pull got = check_readable(p, &ready);
    p->is_awaited = got == DC_PULL_WAIT;
    if (got == DC_PULL_SPAN)
        copy_from_window(p, span, ready);
    if (got == DC_PULL_END)
        skip_current_layer(p);
    return got;
}

void layer_prefetch_step(struct layer_prefetch *p, unsigned connections)
{
    uint64_t ready = 0;

    p->connections = connections;
    advance(p);
    if (p->lends_ranges)
        p->lister->access.parallel_ranges->max_connections =
            connections - DC_MIN(p->running, connections - 1);
    if (p->is_awaited && check_readable(p, &ready) != DC_PULL_WAIT) {
        p->is_awaited = false;
        p->lister->access.waker.wake(p->lister->access.waker.arg);
    }
}

/* --- The current archive --- */

/* Returns true if the caller can read `blob` from its first byte. */
static bool has_start(struct layer_prefetch *p, const struct dc_oci_blob *blob)
{
    const struct piece *piece = get_piece(p, 0);

    if (p->n == 0)
        return p->next == blob && p->next_from == 0;
    return piece->blob == blob && piece->from == 0 && piece->place == p->start;
}

void layer_prefetch_begin_layer(struct layer_prefetch *p, const struct dc_oci_blob *blob,
                                bool is_resumed)
{
    p->current = blob;
    p->caller = CALLER_DOWNLOADS_NOTHING;
    p->lends_ranges = p->is_joined = p->is_awaited = false;
    if (p->next < blob) {
        p->next = blob;
        p->next_from = 0;
    }
    if (is_resumed || !has_start(p, blob)) {
        if (p->n > 0 && get_piece(p, 0)->blob <= blob)
            truncate_queue(p, 0);
        skip_current_layer(p);
    } else if (p->next == blob && is_large(blob)) {
        skip_current_layer(p);
    }
}

uint64_t layer_prefetch_count_head(const struct layer_prefetch *p)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < p->n && p->pieces[find_slot(p, i)].blob == p->current; i++)
        bytes += p->pieces[find_slot(p, i)].bytes;
    return bytes;
}

struct dc_source_options layer_prefetch_get_rest_options(struct layer_prefetch *p)
{
    if (p->mode == PREFETCH_STOPPED || p->caller != CALLER_USES_ALL)
        return p->lister->access.options;
    struct dc_source_options options = lister_get_download_options(p->lister);

    /* An earlier download of files may have divided the connections. */
    options.parallel_ranges->other_connections = options.parallel_ranges->other_windows = 0;
    options.max_kept_buffers = 0;
    p->lends_ranges = p->is_joined = true;
    return options;
}

void layer_prefetch_end_download(struct layer_prefetch *p)
{
    p->caller = CALLER_DOWNLOADS_NOTHING;
}

/* --- The whole --- */

void layer_prefetch_add_counts(const struct layer_prefetch *p, struct download_counts *sum)
{
    if (!p)
        return;
    const struct dc_source *awaited = p->n > 0 ? p->pieces[p->first].source : NULL;

    sum->pulled += p->received - p->delivered;
    sum->retries += p->retries;
    sum->connections += p->running;
    for (unsigned i = 0; i < p->n; i++) {
        const struct dc_source *source = p->pieces[find_slot(p, i)].source;

        sum->retries += source ? source->retries : 0;
    }
    if (p->is_awaited && awaited)
        sum->wait_reason = awaited->wait_reason;
}

bool layer_prefetch_is_running(const struct layer_prefetch *p)
{
    return p->running > 0;
}

bool layer_prefetch_may_have_caused(const struct layer_prefetch *p, const struct dc_err *why)
{
    return p && p->mode != PREFETCH_STOPPED &&
           (why->kind == DC_NO_MEMORY || (why->kind == DC_CORRUPT && p->is_joined));
}

void layer_prefetch_stop(struct layer_prefetch *p)
{
    if (!p)
        return;
    p->mode = PREFETCH_STOPPED;
    proxy_test_stop(&p->proxy_test);
    close_window(p);
}

void layer_prefetch_close(struct layer_prefetch *p)
{
    layer_prefetch_stop(p);
    free(p);
}

int layer_prefetch_open(struct lister *lister, unsigned connections,
                        struct layer_prefetch **ret, struct dc_err *err)
{
    const struct dc_parallel_ranges *limits = lister->access.parallel_ranges;
    struct layer_prefetch *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "queue of layers");
    p->lister = p->proxy_test.lister = lister;
    p->mode = !limits                                        ? PREFETCH_STOPPED
              : lister->access.ranges >= DC_RANGES_TO_RESUME ? PREFETCH_WHOLE_LAYERS
                                                             : PREFETCH_RANGES;
    p->next = lister->list->archives;
    p->memory.account = limits ? limits->account : NULL;
    p->others_bytes = limits ? DC_MIN(DECODER_BYTES, limits->account_limit / 4) : 0;
    p->granted_bytes = UINT64_MAX;
    p->connections = connections;
    p->tolerated = FILES_CONNECTIONS_MAX;
    *ret = p;
    return 0;
}
