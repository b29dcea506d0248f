// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/connection_tuner.c - periodically tries more or fewer connections and compares
 * throughput.
 */
#include "source/http/connection_tuner.h"

#include "base/num.h"

enum {
    CHECK_MIN_MS = 40,
    CHECK_RELIABLE_MS = 200,
    CHECK_MAX_MS = 2000,
    /*
     * Length of a round, in short measurements. New connections need several round trips for
     * TLS and slow start.
     */
    ROUND_CHECKS = 10,
    ROUND_MIN_MS = 1000,
    ROUND_MAX_MS = 5000,
    STREAM_PAUSE_MS = 3000,
    /*
     * Extra pause between trials, in measurement intervals. Each trial wastes the paused
     * stream's buffered data, about one interval's worth.
     */
    STREAM_PAUSE_CHECKS = 60,
    PAUSE_MS = 15000,
    MAX_DOUBLINGS = 6, /* The pause doubles up to about 15 minutes. */
    GROWTH = 4,
    /* A limited request must last this many round trips, so that its own hardly matters. */
    LIMITED_REQUEST_TRIPS = 10,
    /*
     * The link counts as saturated this many percentage points below
     * get_required_rate_percent().
     */
    SATURATION_MARGIN = 16,
};
#define CHECK_BYTES (512 * DC_KIB)
/* A connection this fast (bytes/s) is assumed not to be throttled. */
#define STREAM_FAST   (400 * DC_MIB)
#define STREAM_MODEST (8 * DC_MIB)
/* A slower stream may share a congested link, which its further connections would take over. */
#define STREAM_WIDE (2 * DC_MIB)
/* Below this rate, measuring more connections would take minutes. */
#define STREAM_SLOW (64 * DC_KIB)

static void add_sample(struct throughput_sample *sum, const struct throughput_sample *sample)
{
    sum->ms += sample->ms;
    sum->bytes += sample->bytes;
    sum->receiving_ms += sample->receiving_ms;
    sum->blocked_ms += sample->blocked_ms;
    sum->stream_ms += sample->stream_ms;
    sum->stream_bytes += sample->stream_bytes;
    sum->parts += sample->parts;
    sum->part_bytes += sample->part_bytes;
    sum->part_ms += sample->part_ms;
}

static uint64_t get_rate(const struct throughput_sample *sample)
{
    return sample->bytes * 1000 / DC_MAX(sample->ms, UINT64_C(1));
}

static bool is_blocked(const struct throughput_sample *sample)
{
    return sample->blocked_ms > sample->ms / 2;
}

static bool is_gain(uint64_t rate, uint64_t before)
{
    return rate > before + before / 8;
}

static uint64_t get_percent_of_stream(const struct connection_tuner *w,
                                      const struct throughput_sample *sample)
{
    const uint64_t expected = w->stream_rate * sample->receiving_ms / 1000;

    return expected > 0 ? sample->bytes * 100 / expected : 100;
}

/*
 * Returns the percentage of the single-stream rate that each connection must sustain. Fast
 * connections vary randomly, so they get more slack. A slow one is either throttled to an exact
 * rate, or shares the link with so many others that a few more barely slow it.
 */
static uint64_t get_required_rate_percent(const struct connection_tuner *w)
{
    return w->stream_rate < STREAM_MODEST ? 92 : 75;
}

static bool can_grow(const struct connection_tuner *w, const struct throughput_sample *sample,
                     unsigned most)
{
    return w->connections < most && !is_blocked(sample) &&
           get_percent_of_stream(w, sample) >= get_required_rate_percent(w);
}

static uint64_t get_round_ms(const struct connection_tuner *w)
{
    return DC_MIN(DC_MAX(ROUND_CHECKS * w->check_ms, (uint64_t)ROUND_MIN_MS),
                  (uint64_t)ROUND_MAX_MS);
}

static void begin_trial(struct connection_tuner *w, unsigned connections, uint64_t rate)
{
    w->phase = connections > w->connections ? TUNER_TRYING_MORE : TUNER_TRYING_FEWER;
    w->connections_before = w->connections;
    w->rate_before = rate;
    w->connections = connections;
    w->check = w->round = (struct throughput_sample){0};
}

static void hold_connection_count(struct connection_tuner *w, unsigned connections)
{
    const uint64_t pause_ms =
        connections > 1 ? PAUSE_MS : STREAM_PAUSE_MS + STREAM_PAUSE_CHECKS * w->check_ms;

    w->phase = TUNER_STEADY;
    w->is_rate_estimated = false;
    w->connections = DC_MAX(connections, 1u);
    w->pause_ms = pause_ms << DC_MIN(w->pauses, (unsigned)MAX_DOUBLINGS);
    w->pauses++;
    w->check = w->round = (struct throughput_sample){0};
}

/* With receive threads, even a fast connection may be limited by its own thread. */
static bool may_be_limited(const struct connection_tuner *w, uint64_t rate)
{
    return rate < STREAM_FAST || w->has_threads;
}

bool connection_tuner_wants_more(const struct connection_tuner *w)
{
    return w->pause_ms == 0 && w->stream_rate >= STREAM_SLOW &&
           may_be_limited(w, w->stream_rate);
}

bool connection_tuner_is_distant(const struct connection_tuner *w)
{
    return w->latency_ms > DISTANT_MS;
}

bool connection_tuner_may_start_wide(const struct connection_tuner *w)
{
    return connection_tuner_is_distant(w) && w->connections == 1 && w->pauses == 0 &&
           w->pause_ms == 0;
}

bool connection_tuner_start_wide(struct connection_tuner *w, uint64_t mean_rate, unsigned most)
{
    if (!connection_tuner_may_start_wide(w) || most <= GROWTH || mean_rate < STREAM_WIDE ||
        !may_be_limited(w, mean_rate) || is_blocked(&w->round))
        return false;
    w->stream_rate = mean_rate;
    w->is_rate_estimated = true;
    w->check_ms = DC_MAX(w->check_ms, (uint64_t)CHECK_MIN_MS);
    begin_trial(w, most, mean_rate);
    return true;
}

bool connection_tuner_allows_limit(const struct connection_tuner *w, uint64_t request_bytes)
{
    if (w->connections > 1 || w->pause_ms > 0 || is_blocked(&w->check))
        return false;
    if (w->check.ms >= CHECK_RELIABLE_MS && w->check.bytes < CHECK_BYTES)
        return get_rate(&w->check) >= STREAM_SLOW;
    const bool is_measured = w->check_ms > 0;
    const uint64_t rate = is_measured ? w->stream_rate : get_rate(&w->check);

    /* The first samples of a distant server show only TCP slow start. */
    return !connection_tuner_is_distant(w) &&
           (is_measured ? connection_tuner_wants_more(w) : may_be_limited(w, rate)) &&
           rate * w->latency_ms * LIMITED_REQUEST_TRIPS / 1000 <= request_bytes;
}

/*
 * Measures the single stream, lengthening the interval until two consecutive rates agree. Short
 * samples are unreliable because of TCP slow start, the burst after a pause, and servers that
 * send in bursts.
 */
static void measure_stream(struct connection_tuner *w, unsigned most)
{
    const struct throughput_sample check = w->check;
    const uint64_t rate = get_rate(&check), last = w->last_rate;

    if (check.ms < CHECK_MAX_MS && (check.ms < CHECK_MIN_MS + w->extra_check_ms ||
                                    check.ms < w->latency_ms / 2 || check.bytes < CHECK_BYTES))
        return;
    const bool is_steady = rate <= last + last / 4 && last <= rate + rate / 4;
    w->check = (struct throughput_sample){0};
    w->check_ms = check.ms;
    w->extra_check_ms = is_steady || last == 0 ? w->extra_check_ms / 2 : check.ms;
    w->last_rate = is_blocked(&check) ? 0 : rate;
    w->stream_rate = is_steady ? DC_MIN(w->last_rate, last) : w->last_rate;
    if (DC_MIN(w->last_rate, last) < STREAM_MODEST)
        w->best_stream_rate = DC_MAX(w->best_stream_rate, DC_MIN(w->last_rate, last));
    if (!is_steady || most == 1 || !connection_tuner_wants_more(w))
        return;
    /*
     * If a slow stream was faster earlier, competing traffic is a likelier cause than
     * throttling.
     */
    if (w->stream_rate < STREAM_MODEST && is_gain(w->best_stream_rate, DC_MAX(rate, last))) {
        w->best_stream_rate -= (w->best_stream_rate - w->stream_rate) / 4;
        hold_connection_count(w, 1);
        return;
    }
    begin_trial(w, DC_MIN((unsigned)GROWTH, most), w->stream_rate);
}

/*
 * Returns true if the parts merely take bandwidth from the main stream. Short samples are too
 * noisy and are ignored.
 */
static bool slows_stream(const struct connection_tuner *w,
                         const struct throughput_sample *check)
{
    return check->stream_ms >= CHECK_RELIABLE_MS && get_rate(check) < 2 * w->stream_rate &&
           check->stream_bytes * 1000 / check->stream_ms < w->stream_rate / 2;
}

static void check_growth(struct connection_tuner *w, unsigned most)
{
    const struct throughput_sample check = w->check;
    const unsigned growth = w->stream_rate < STREAM_MODEST ? 2 : GROWTH;
    const bool has_begun = w->round.ms > w->latency_ms;

    if (has_begun && check.ms < w->check_ms)
        return;
    w->check = (struct throughput_sample){0};
    if (slows_stream(w, &check))
        hold_connection_count(w, 1);
    else if (has_begun && 2 * get_rate(&check) >= 3 * w->rate_before &&
             can_grow(w, &check, most))
        begin_trial(w, DC_MIN(growth * w->connections, most), get_rate(&check));
}

static void try_fewer_connections(struct connection_tuner *w, uint64_t rate)
{
    if (w->connections >= 4)
        begin_trial(w, w->connections / 2, rate);
    else if (w->phase == TUNER_TRYING_FEWER)
        hold_connection_count(w, 1); /* Measure the single stream again. */
    else
        hold_connection_count(w, w->connections);
}

static void end_round(struct connection_tuner *w, unsigned most)
{
    const struct throughput_sample round = w->round;
    const uint64_t rate = get_rate(&round), percent = get_percent_of_stream(w, &round);
    const bool is_due = w->phase == TUNER_STEADY && w->pause_ms == 0;
    const bool has_lost = w->phase == TUNER_TRYING_FEWER && is_gain(w->rate_before, rate);
    const bool has_gained = w->phase == TUNER_TRYING_MORE && is_gain(rate, w->rate_before);
    const bool is_slow_and_few = w->stream_rate < STREAM_MODEST && w->connections <= GROWTH;

    w->round = (struct throughput_sample){0};
    w->is_rate_estimated = false;
    /*
     * Range responses may be slower than the first response was. The next stream will be a
     * range response too, so forget the best rate.
     */
    if (w->phase == TUNER_TRYING_MORE && rate < w->stream_rate)
        w->best_stream_rate = 0;
    if (!has_lost && !is_gain(rate, w->stream_rate))
        hold_connection_count(w, 1);
    else if (has_lost || (w->phase == TUNER_TRYING_MORE && !has_gained))
        hold_connection_count(w, DC_MIN(w->connections_before, most));
    else if (is_slow_and_few && percent < get_required_rate_percent(w))
        /* Reduce the connections until they stop slowing each other down. */
        hold_connection_count(w, (unsigned)(w->connections * percent / 100));
    else if (percent + SATURATION_MARGIN < get_required_rate_percent(w))
        /* Keep just enough connections to saturate the link. */
        hold_connection_count(w, (unsigned)(w->connections * percent / 100 + 1));
    else if ((has_gained || (is_due && w->pauses % 2)) && can_grow(w, &round, most))
        begin_trial(w, DC_MIN(2 * w->connections, most), rate);
    else if (has_gained)
        hold_connection_count(w, w->connections);
    else if (is_due || w->phase == TUNER_TRYING_FEWER)
        try_fewer_connections(w, rate);
}

/*
 * Returns true once enough has been measured. A blocked round is extended, because its rate
 * reflects the slow consumer and not the network.
 */
static bool is_round_over(const struct connection_tuner *w, unsigned running)
{
    if (w->round.ms >= ROUND_MAX_MS + w->latency_ms)
        return true;
    return w->round.ms >= get_round_ms(w) && !is_blocked(&w->round) &&
           (w->round.parts >= running || get_rate(&w->round) < w->stream_rate);
}

void connection_tuner_update(struct connection_tuner *w, const struct throughput_sample *sample,
                             unsigned running, unsigned most)
{
    w->pause_ms -= DC_MIN(w->pause_ms, sample->ms);
    if (w->connections > most) {
        w->pauses = 0;
        hold_connection_count(w, most);
    }
    if (w->connections > 1 && w->connections == w->limit && most > w->limit) {
        w->pause_ms = 0;
        w->pauses = 1; /* After an odd number of pauses, more connections are tried. */
    }
    w->limit = most;
    if (running > w->connections) /* Wait for surplus connections to finish their parts. */
        return;
    add_sample(&w->check, sample);
    add_sample(&w->round, sample);
    if (w->connections == 1) {
        measure_stream(w, most);
        return;
    }
    /* A single connection is at least as fast as each of many. */
    if (w->is_rate_estimated && w->round.part_ms > 0)
        w->stream_rate = DC_MAX(w->rate_before, w->round.part_bytes * 1000 / w->round.part_ms);
    if (w->phase == TUNER_TRYING_MORE)
        check_growth(w, most);
    if (is_round_over(w, running))
        end_round(w, most);
}

void connection_tuner_halve(struct connection_tuner *w)
{
    hold_connection_count(w, w->connections / 2);
}

void connection_tuner_reset(struct connection_tuner *w)
{
    if (w->connections > 1)
        hold_connection_count(w, 1);
}

void connection_tuner_disable(struct connection_tuner *w)
{
    *w = (struct connection_tuner){.connections = 1, .pause_ms = UINT64_MAX};
}
