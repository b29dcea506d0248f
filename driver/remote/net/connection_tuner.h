// SPDX-License-Identifier: Apache-2.0
/*
 * net/connection_tuner.h - tunes the number of parallel connections of a push. The caller
 * supplies one measurement for each round of completed parts. Downloads can measure each
 * connection continuously, and use source/http/connection_tuner.h.
 *
 * Stores and registries throttle each connection, so the count is doubled while throughput
 * improves, and halved when the server rejects a request. Networks change, so more connections
 * are tried again after a pause.
 *
 * One connection means a single continuous stream. Ranged parts cost a round trip each, so a
 * few connections can be slower than the stream. Each step is therefore compared with the
 * previous one, and only the final result with the stream.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define DC_TUNER_MAX_CONNECTIONS 32u

/* Tuning state. Set `connections` and zero the rest. Rates are in bytes per second. */
struct dc_connection_tuner {
    unsigned connections;
    bool is_trial;
    unsigned connections_before;   /* Connection count before the current trial. */
    uint64_t rate_before;          /* Throughput before the current trial. */
    uint64_t stream_rate;          /* Throughput of a single stream, or 0 if never measured. */
    unsigned parts;                /* Parts completed during the trial. */
    unsigned samples_without_gain; /* Samples in this trial that showed no gain. */
    uint64_t next_ms;              /* Earliest time for trying more connections. */
    unsigned pauses; /* Consecutive pauses between trials. Each is twice as long as the last. */
};

/* A throughput sample, covering the time since the previous one. */
struct dc_throughput_sample {
    uint64_t now_ms, rate;
    unsigned parts; /* Parts completed. */
    /* The bottleneck is the disk, the CPU or a rate limit, not the network. */
    bool has_local_bottleneck;
};

/*
 * Returns the connection limit, given the number that the user requested (0 for the default).
 */
unsigned dc_connection_limit(unsigned asked);
/* Updates w->connections from a sample. `most` is the current limit, at least 1. */
void dc_connection_tuner_update(struct dc_connection_tuner *w,
                                const struct dc_throughput_sample *look, unsigned most);
/*
 * Halves the connection count after a rejected request, which may mean "too many connections".
 */
void dc_connection_tuner_shrink(struct dc_connection_tuner *w, uint64_t now_ms);
