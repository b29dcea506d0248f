// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/connection_tuner.h - chooses the number of connections for a parallel download.
 * No I/O.
 *
 * More connections help only if the server, the latency or a thread limits each one. In that
 * case each new connection is about as fast as the single stream was. If they get slower
 * instead, the link is saturated, and any gain comes at the expense of its other users.
 *
 * The count therefore grows while the rate per connection holds, and shrinks when that rate
 * falls. Half as many connections are tried periodically, because the single stream may have
 * been measured at a bad moment.
 *
 * Each step takes several round trips. A download from a distant server therefore starts with
 * all connections, unless its stream is so slow that the link may be congested.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* With more latency than this, a server counts as distant. */
enum { DISTANT_MS = 20 };

/* Download statistics for one time interval. */
struct throughput_sample {
    uint64_t ms, bytes;
    uint64_t stream_ms, stream_bytes; /* Running time and bytes of the main stream alone. */
    /* Time spent receiving, summed over all connections. Excludes the time to first byte. */
    uint64_t receiving_ms;
    uint64_t blocked_ms; /* Time spent waiting for the disk, the CPU or a rate limit. */
    unsigned parts;      /* Number of completed range requests. */
    /* Size and duration of those that lasted long enough to have a reliable rate. */
    uint64_t part_bytes, part_ms;
};

/* Initialize to zero, except for `connections`. Rates are in bytes per second. */
struct connection_tuner {
    unsigned connections; /* 1 means a single stream, without parallel ranges. */
    enum { TUNER_STEADY, TUNER_TRYING_MORE, TUNER_TRYING_FEWER } phase;
    uint64_t latency_ms;  /* Time to first byte. Set by the caller. */
    bool has_threads;     /* Each connection can use its own processor. Set by the caller. */
    uint64_t stream_rate; /* Network-limited rate of a single connection, or 0 if unknown. */
    /* After a wide start, `stream_rate` is only a lower bound until the first round ends. */
    bool is_rate_estimated;
    /* Best rate that a slow stream has sustained for two measurements. Decays over time. */
    uint64_t best_stream_rate;
    uint64_t check_ms; /* Duration of the last measurement of `stream_rate`. */
    /* The previous single-stream measurement, and how much to lengthen the next one. */
    uint64_t last_rate, extra_check_ms;

    /* The baseline against which a new connection count is compared. */
    unsigned connections_before;
    uint64_t rate_before;

    /*
     * Two measurement intervals. The short `check` is enough to add connections. Most other
     * decisions wait for `round`, which covers complete parts, or all of a single stream.
     */
    struct throughput_sample check, round;
    unsigned limit;    /* The limit on connections at the last update. */
    uint64_t pause_ms; /* Time left until another connection count is tried. */
    unsigned pauses;   /* Number of pauses so far. Each doubles the next one. */
};

/*
 * Adds a sample and adjusts `w->connections`. `running` is the number of connections in use,
 * and `most` is the limit (at least 1).
 */
void connection_tuner_update(struct connection_tuner *w, const struct throughput_sample *sample,
                             unsigned running, unsigned most);
/*
 * Returns true if it is time to try parallel connections and the stream's rate makes that
 * worthwhile.
 */
bool connection_tuner_wants_more(const struct connection_tuner *w);
bool connection_tuner_is_distant(const struct connection_tuner *w);
/* Returns true if the server is distant, and parallel connections have not been tried yet. */
bool connection_tuner_may_start_wide(const struct connection_tuner *w);
/*
 * Goes straight to `most` connections if that is justified, and then returns true. `mean_rate`
 * is the stream's rate since its first response, including slow start and pauses.
 */
bool connection_tuner_start_wide(struct connection_tuner *w, uint64_t mean_rate, unsigned most);
/*
 * Returns true if a trial is likely to follow, and the stream loses little speed by continuing
 * in requests of `request_bytes`.
 */
bool connection_tuner_allows_limit(const struct connection_tuner *w, uint64_t request_bytes);
/*
 * Halves the connection count after a rejected request, which may mean "too many connections".
 */
void connection_tuner_halve(struct connection_tuner *w);
/* Returns to a single stream until the next attempt to add connections. */
void connection_tuner_reset(struct connection_tuner *w);
/* Switches to a single stream permanently, because the server's range support is unusable. */
void connection_tuner_disable(struct connection_tuner *w);
