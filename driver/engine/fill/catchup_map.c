// SPDX-License-Identifier: Apache-2.0
/* fill/catchup_map.c - tracks the ranges that a follower of a shared download has missed. */
#include "fill/catchup_map.h"

#include <assert.h>
#include <stdlib.h>

#include "base/num.h"

enum catchup_state { GIVEN, MISSED, READY, TAKEN, OWN };

int catchup_open(const struct written_map *c, const struct written_map *own,
                 struct catchup_map *ret, struct dc_err *err)
{
    struct catchup_map m = {.n = c->n, .granule = c->granule, .state = calloc(c->n + 1, 1)};

    if (!m.state)
        return dc_fail(err, DC_NO_MEMORY, 0, "map of the data to copy from another fill");
    for (size_t i = 0; i < m.n; i++) {
        if (written_has(own, (uint64_t)i * c->granule, written_granule_bytes(c, i))) {
            m.state[i] = OWN;
        } else if (c->missing[i] < written_granule_bytes(c, i)) {
            m.state[i] = MISSED;
            m.left++;
        }
    }
    *ret = m;
    return 0;
}

void catchup_close(struct catchup_map *m)
{
    free(m->state);
    *m = (struct catchup_map){0};
}

void catchup_mark_missed(struct catchup_map *m, uint64_t off, uint64_t len)
{
    uint64_t end = off + len;

    for (size_t i = (size_t)(off / m->granule); i < m->n && (uint64_t)i * m->granule < end;
         i++) {
        if (m->state[i] == OWN)
            continue;
        /* Granules in other states are complete and get no more writes. */
        assert(m->state[i] == GIVEN || m->state[i] == MISSED);
        m->left += m->state[i] == GIVEN;
        m->state[i] = MISSED;
    }
}

bool catchup_has(const struct catchup_map *m, uint64_t off, uint64_t len)
{
    uint64_t end = off + len;

    if (end > (uint64_t)m->n * m->granule)
        return false;
    for (size_t i = (size_t)(off / m->granule); (uint64_t)i * m->granule < end; i++) {
        if (m->state[i] != OWN)
            return false;
    }
    return true;
}

void catchup_record_written(struct catchup_map *m, const struct written_map *c, uint64_t end,
                            struct written_map *own)
{
    for (size_t i = 0; i < m->n && (uint64_t)(i + 1) * m->granule <= end; i++) {
        if (m->state[i] != GIVEN || c->missing[i] > 0)
            continue;
        m->state[i] = OWN;
        written_add(own, (uint64_t)i * m->granule, m->granule);
    }
}

void catchup_mark_ready(struct catchup_map *m, const struct written_map *c, bool all)
{
    if (m->left == 0)
        return;
    for (size_t i = 0; i < m->n; i++) {
        if (m->state[i] == MISSED && (all || c->missing[i] == 0)) {
            m->state[i] = READY;
            m->ready++;
        }
    }
}

bool catchup_take(struct catchup_map *m, uint64_t from, uint64_t *ret_off, uint64_t *ret_len)
{
    size_t i = m->ready > 0 ? (size_t)(from / m->granule) : m->n, first;

    while (i < m->n && m->state[i] != READY)
        i++;
    for (first = i; i < m->n && m->state[i] == READY; i++) {
        m->state[i] = TAKEN;
        m->ready--;
    }
    *ret_off = (uint64_t)first * m->granule;
    *ret_len = (uint64_t)(i - first) * m->granule;
    return i > first;
}

void catchup_mark_copied(struct catchup_map *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->state[i] == TAKEN) {
            m->state[i] = GIVEN;
            m->left--;
        }
    }
}
