// SPDX-License-Identifier: Apache-2.0
/* fill/sharing.h - what a fill has to do with others that share a download. */
#pragma once
#include "fill/catchup_map.h"
#include "sink/target_copy.h"

struct dc_fill;

enum sharing_role {
    SHARING_READS,    /* of its own source                                      */
    SHARING_FOLLOWS,  /* it has a leader, or had one until all was there        */
    SHARING_ORPHANED, /* its leader has failed, or it cannot go on with it      */
};

struct sharing {
    struct dc_fill *leader;    /* whose bytes are written here; NULL: of its own source   */
    struct dc_fill *followers; /* who write what this one reads: linked by next           */
    struct dc_fill *next;
    enum sharing_role role;
    bool alone; /* it cannot share: it does not try again                    */

    /* Of a leader. */
    bool unsettled; /* a follower has just come, and missed what may be in flight */
    bool yields;    /* another one has more: follow that after a last checkpoint */
    bool starved;   /* waits for a buffer, or for a follower                     */

    /* Of a follower: what was written before it came is copied from the leader's target. */
    struct catchup_map catchup;
    struct dc_relay *copy;    /* NULL: nothing is being copied                        */
    uint64_t copying;         /* bytes of it                                          */
    uint64_t copied;          /* bytes that were copied                               */
    uint64_t copied_flushing; /* of these, before the flush that is under way         */
    uint64_t copied_durable;  /* of these, before the last flush                      */
};
