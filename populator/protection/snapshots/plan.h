// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/plan.h - what happens next to a WorkloadSnapshot, and what its status says. A pure function.
 *
 *     new -> read the workload, its claims and their drivers -> refused, or the record is in the status
 *         -> create all VolumeSnapshots at once, or one VolumeGroupSnapshot -> each is cut -> each is ready: Succeeded
 *     not read, cut or ready before its deadline, or one is gone -> Failed: delete the others
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "snapshots/begin.h"
#include "snapshots/run_hooks.h"

enum dc_ws_phase { DC_WS_NEW, DC_WS_IN_PROGRESS, DC_WS_SUCCEEDED, DC_WS_FAILED };

/* One VolumeSnapshot; of a group, each is as the VolumeGroupSnapshot. Texts are borrowed; "" where there is none. */
struct dc_ws_volume {
    const char *name;
    bool exists, deleting;
    bool was_cut;      /* the status says so       */
    bool cut;          /* its contents are fixed   */
    bool ready;        /* ... and can be read      */
    const char *error; /* also of one that is not there because another has its name */
};

/* One VolumeGroupSnapshot of all volumes, see plan.c. */
struct dc_ws_group {
    bool used;     /* the status says that it is to be taken, or was   */
    bool tried;    /* ... or that it was to be                         */
    bool labelled; /* this process has put the label on the claims     */
    bool cleaned;  /* ... and has taken it off                         */
    bool exists, deleting, ready;
    bool named; /* the status has the names of its VolumeSnapshots  */
    int64_t age_s;
    const char *error; /* "": none         */
    int64_t error_s;   /* it has been there */
};

/* Hooks of pods, see plan.c. */
struct dc_ws_freeze {
    bool hooked;        /* there are some                            */
    bool machine;       /* ... by the guest agent of a virtual machine */
    const char *holder; /* another snapshot that holds the same pods or machine; "": none */
    unsigned others;    /* snapshots of the namespace that hold anything */
    bool held;          /* our finalizer is on the snapshot */
    bool frozen;        /* the status says since when       */
    bool own;           /* ... and this process wrote that  */
    bool thawed;        /* the status says for how long     */
    int64_t frozen_s, limit_s;
    int64_t cut_s; /* how long it was frozen when the last volume was taken; 0: none is */
    struct dc_ws_ran_all ran;           /* in this process */
    bool pre_indicated, post_indicated; /* the status has PreHookFailed, PostHookFailed */
};

struct dc_ws_observed {
    const char *ns, *controller_ns;
    enum dc_ws_phase phase;
    const struct dc_ws_volume *volumes;
    size_t n_volumes;
    int64_t age_s, deadline_s; /* since it began                                     */
    int64_t ready_deadline_s;  /* the same, until all volumes can be read            */
    const char *refusal;       /* what the API server said to the last request       */
    struct dc_ws_group group;
    struct dc_ws_freeze freeze;
    const char *reason, *message; /* of the condition Ready so far                     */
};

enum dc_ws_action {
    DC_WS_REST,
    DC_WS_BEGIN,  /* read the source */
    DC_WS_REFUSE, /* it could not be read in time */
    DC_WS_CREATE, /* all VolumeSnapshots that are missing */
    DC_WS_DELETE, /* all that are there */
    DC_WS_HOLD,   /* put our finalizer on the snapshot */
    DC_WS_FREEZE, /* run the pre hooks  */
    DC_WS_THAW,   /* run the post hooks */
    DC_WS_RELEASE,
    DC_WS_GROUP_LABEL,  /* put the label on the claims */
    DC_WS_GROUP_CREATE, /* the VolumeGroupSnapshot     */
    DC_WS_GROUP_DELETE,
    DC_WS_GROUP_CLEAN, /* take the label off the claims                       */
    DC_WS_GROUP_NAME,  /* write down what its VolumeSnapshots are called */
};

/* What the status has to say of the freeze from now on. */
enum dc_ws_mark {
    DC_WS_MARK_NOTHING,
    DC_WS_MARK_FROZEN,
    DC_WS_MARK_THAWED,
    DC_WS_MARK_AGAIN,   /* as if it had not begun    */
    DC_WS_MARK_WITHOUT, /* there will be no hooks    */
};

struct dc_ws_plan {
    enum dc_ws_action action;
    int64_t wait_s; /* REST: look again then; 0: something comes */
    enum dc_ws_phase phase;
    bool cut, ready;
    const char *reason; /* of the condition Ready */
    char message[DC_WS_TEXT_SIZE];
    enum dc_ws_mark mark;
    const char *group_reason; /* why there will be no group after all; NULL: nothing changes */
    char group_text[DC_WS_TEXT_SIZE];
    const char *indication; /* to be added; NULL: none */
    char indication_text[DC_WS_TEXT_SIZE];
};

/* *ret borrows from o. */
void dc_ws_plan_next(const struct dc_ws_observed *o, struct dc_ws_plan *ret);
/* Of a snapshot that is being deleted. */
void dc_ws_plan_deleted(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/* An earlier controller has begun the freeze, and nothing shows that its pre hooks have ended. */
bool dc_ws_is_freeze_unknown(const struct dc_ws_observed *o);

const char *dc_ws_phase_name(enum dc_ws_phase phase); /* "InProgress"; "" for a new one */
enum dc_ws_phase dc_ws_phase_of(const char *name);
