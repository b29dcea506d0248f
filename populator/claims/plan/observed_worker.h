// SPDX-License-Identifier: Apache-2.0
/* plan/observed_worker.h - the part of observed.h about the pod of ours that fills the volume, where one does. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum dc_worker_state {
    DC_WORKER_NONE,
    DC_WORKER_WAITS, /* it does not run yet */
    DC_WORKER_RUNS,  /* and it is known where it can be called */
    DC_WORKER_ENDED, /* and will not run again */
};

/* There is at most one for the claim, by its name. All but possible and ended_ms is void when NONE. */
struct dc_obs_worker {
    bool possible; /* there is a PodTemplate from which one can be made */
    bool regroups; /* ... which has kubelet give the files of writable volumes to its group */
    enum dc_worker_state state;
    bool current;           /* made for this hidden claim */
    bool deleting, started; /* started: its container has run */
    bool outdated;          /* WAITS, and the template is another one by now */
    bool half; /* of two pods, one of which exports what is copied, that one is not there */
    bool
        shared; /* it fills for other claims, too, or the last one did: the next is the claim's own */
    int64_t generation; /* The hidden claim's when it was made */
    const char *name;
    const char *node;             /* "" before one was found */
    bool down;                    /* Kubernetes hears nothing of that node */
    const char *reason, *message; /* WAITS: what is in the way; ENDED: why; "": not known */
    uint64_t overdue_ms;          /* deleting: from when on it should have been gone */
    /* While it fills: its checkpoint is another one than that on the hidden claim; when that was put there. */
    bool unsaved;
    uint64_t saved_ms;
    uint64_t ended_ms; /* NONE: when the last one was gone; 0: not known */
};
