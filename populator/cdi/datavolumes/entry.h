// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/entry.h - what the controller keeps in memory about one DataVolume, and all of them.
 *
 * Nothing here is needed to be right: a new controller starts with empty entries.
 */
#pragma once
#include "base/json.h"
#include "datavolumes/plan.h"
#include "kube/client.h"
#include "runtime/key_list.h"
#include "runtime/names.h"
#include "runtime/queue.h"

struct dc_dv_entry {
    struct dc_queue_item item; /* first member */
    struct dc_dv_control *control;
    char uid[DC_UID_SIZE];
    struct dc_kube_call *call; /* one at a time */
    json_t *status; /* as last written, until the watch has it; NULL: see the DataVolume */
    bool
        reported; /* this process has written its status: before, all was said by another one */
    char claim_uid[DC_UID_SIZE]; /* of the claim that `before` is about                    */
    enum dc_dv_step before;
    int64_t retries;          /* of a source that could not be used */
    uint64_t failed_since_ms; /* 0: it has not failed               */
    enum dc_dv_refusal refusal;
    char refused[DC_DV_TEXT_SIZE]; /* why                                                  */
    char event[64];                /* reason of the last Event                             */
    struct dc_key_item in_list;    /* by UID                                               */
};

/* Borrowed; NULL: none. */
struct dc_dv_entry *dc_dv_entry_find(const struct dc_key_list *all, const char *uid);
/* Find or make. NULL: out of memory. */
struct dc_dv_entry *dc_dv_entry_get(struct dc_key_list *all, const char *uid);
/* Not in the queue any more. Its request is cancelled. */
void dc_dv_entry_free(struct dc_key_list *all, struct dc_dv_entry *e);
