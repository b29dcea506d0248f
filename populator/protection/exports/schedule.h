// SPDX-License-Identifier: Apache-2.0
/*
 * exports/schedule.h - what is next for a VolumeExport of a WorkloadSnapshot with a schedule. A pure function.
 *
 *     a snapshot is complete, and later than all that are stored -> the url is still ours -> the status names the snapshot
 *         -> another VolumeExport stores it -> the status lists it -> that VolumeExport is deleted
 *         -> an agent reads the bucket, and deletes what is outdated: sync.h
 *
 * If storing takes longer than the next snapshot, the latest is next, and those between are left out, unless they were
 * requested. One that gets nowhere is given up for a later one.
 *
 * A schedule marks its url, so that the backups of two workloads are not mixed. After a disaster another VolumeExport has to go
 * on there, so it takes this mark over, unless its owner exists in this cluster or has taken it back before.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DC_EX_SCHEDULE_TEXT 1000
/* The reason while nothing is wrong; also before the first backup, when the export is not Ready yet. */
#define DC_EX_ON_SCHEDULE "OnSchedule"

/* Whether the mark of the url is the export's. */
enum dc_ex_url {
    DC_EX_URL_UNKNOWN, /* or it is not */
    DC_EX_URL_FRESH,
    DC_EX_URL_STALE, /* it was, before the last snapshot was stored */
};

/* The VolumeExport that stores a snapshot. */
enum dc_ex_child {
    DC_EX_CHILD_NONE, /* or it is being deleted */
    DC_EX_CHILD_WORKS,
    DC_EX_CHILD_FAILS,    /* for a reason that may need somebody */
    DC_EX_CHILD_REFUSED,  /* its folder is taken */
    DC_EX_CHILD_ORPHANED, /* it has no copies of the volumes yet, and their snapshot is gone */
    DC_EX_CHILD_DONE,
};

/* Texts are borrowed, and never NULL. */
struct dc_ex_scheduled {
    int64_t now_s;
    /* Why the schedule takes no good snapshots: reason and message; "": it does. */
    const char *problem, *problem_text;
    const char *next; /* its snapshot to store, which is later than all stored; else "" */

    /* It is suspended, as after a recovery: the url may still be the original's. */
    bool is_dormant;

    /* What the status lists. */
    const char *last;    /* "": nothing */
    const char *missing; /* a claim that the last lacks; "": none */
    const char *locked;  /* an outdated folder that waits for its lock; "" or NULL: none */
    int64_t locked_until_s;
    bool has_backup;    /* a complete one was stored at some time */
    int64_t deadline_s; /* for the next one */

    const char *storing; /* the snapshot that the status names; "": none */
    enum dc_ex_child child;
    int64_t progress_s;  /* when the child last came further */
    const char *message; /* of the child */

    bool awaits_sync; /* the next backup builds on what that finds */
    bool has_login;   /* what the bucket needs was read */
    enum dc_ex_url url;

    /* The last try has failed. */
    const char *failure, *failure_text; /* "": none has */
    int64_t retry_s;                    /* when to try again */
};

enum dc_ex_schedule_action {
    DC_EX_SCHEDULE_REST,
    DC_EX_SCHEDULE_LOGIN,   /* read what the bucket needs */
    DC_EX_SCHEDULE_RESERVE, /* the url */
    DC_EX_SCHEDULE_STORE,   /* create the child */
    DC_EX_SCHEDULE_END,     /* delete it */
};

struct dc_ex_schedule_plan {
    enum dc_ex_schedule_action action; /* after the status is as below */
    int64_t wake_s;                    /* REST */
    const char *storing;               /* of the observation; "": none */
    bool is_good;
    const char *reason; /* static, or of the observation */
    char message[DC_EX_SCHEDULE_TEXT];
};

void dc_ex_plan_schedule(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *ret);
