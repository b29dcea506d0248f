// SPDX-License-Identifier: Apache-2.0
/* net/connection_tuner.c - periodically tests whether more connections increase throughput. */
#include "net/connection_tuner.h"

#include "base/num.h"

enum {
    FIRST_PARTS = 8, /* Connections to try first in place of a single stream. */
    /* Samples without a gain that end a trial. A single sample may be slow by chance. */
    MAX_SAMPLES_WITHOUT_GAIN = 2,
    PAUSE_MS = 15000,
    DOUBLINGS_MAX = 6, /* Caps the pause at 16 minutes. */
};
#define STREAM_FAST (400 * DC_MIB) /* A connection this fast is not being throttled. */
/* Below this rate, testing more connections would take minutes. */
#define STREAM_SLOW (64 * DC_KIB)

unsigned dc_connection_limit(unsigned asked)
{
    return asked > 0 ? DC_MIN(asked, DC_TUNER_MAX_CONNECTIONS) : DC_TUNER_MAX_CONNECTIONS;
}

static bool is_gain(uint64_t rate, uint64_t before)
{
    return rate > before + before / 8;
}

static void begin_trial(struct dc_connection_tuner *w, uint64_t rate, unsigned most)
{
    const bool is_stream = w->connections == 1;

    w->is_trial = true;
    w->connections_before = w->connections;
    w->rate_before = is_stream ? 0 : rate;
    w->stream_rate = is_stream ? rate : w->stream_rate;
    w->parts = w->samples_without_gain = 0;
    w->connections = DC_MIN(is_stream ? (unsigned)FIRST_PARTS : 2 * w->connections, most);
}

static void end_trial(struct dc_connection_tuner *w, unsigned connections, uint64_t now_ms)
{
    w->is_trial = false;
    w->connections = connections;
    w->next_ms = now_ms + ((uint64_t)PAUSE_MS << DC_MIN(w->pauses, (unsigned)DOUBLINGS_MAX));
    w->pauses++;
}

static void evaluate_trial(struct dc_connection_tuner *w,
                           const struct dc_throughput_sample *look, unsigned most)
{
    const bool pays = is_gain(look->rate, w->rate_before);
    const bool beats_stream = is_gain(DC_MAX(look->rate, w->rate_before), w->stream_rate);

    w->parts += look->parts;
    if (pays && w->connections < most) {
        begin_trial(w, look->rate, most);
    } else if (pays && beats_stream) {
        w->pauses = 0;
        end_trial(w, w->connections, look->now_ms);
    } else if (w->parts >= w->connections &&
               ++w->samples_without_gain >= MAX_SAMPLES_WITHOUT_GAIN) {
        /*
         * The extra connections did not help. This is decided only after one completed part per
         * connection, since new connections deliver nothing during their handshake.
         */
        end_trial(w, beats_stream ? w->connections_before : 1, look->now_ms);
    }
}

void dc_connection_tuner_update(struct dc_connection_tuner *w,
                                const struct dc_throughput_sample *look, unsigned most)
{
    if (w->connections > most) {
        w->connections = most;
        w->is_trial = false;
    } else if (w->is_trial) {
        evaluate_trial(w, look, most);
    } else if (look->now_ms >= w->next_ms && !look->has_local_bottleneck &&
               w->connections < most && look->rate >= STREAM_SLOW &&
               look->rate / w->connections < STREAM_FAST) {
        begin_trial(w, look->rate, most);
    }
}

void dc_connection_tuner_shrink(struct dc_connection_tuner *w, uint64_t now_ms)
{
    end_trial(w, DC_MAX(w->connections / 2, 1u), now_ms);
}
