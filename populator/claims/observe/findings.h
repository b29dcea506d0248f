// SPDX-License-Identifier: Apache-2.0
/* observe/findings.h - the part of entry.h that holds what probes, Secrets and writers have reported. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "agents/source.h"
#include "kube/object.h"
#include "observe/entry_text.h"
#include "observe/secrets_findings.h"
#include "plan/plan.h"
#include "runtime/names.h"

struct dc_entry;
struct dc_fill_stream;

/* The source is asked again if its answer is older. */
#define DC_PROBE_FRESH_MS 10000u

struct dc_probe_findings {
    enum dc_probe_state state;
    uint64_t virtual_bytes;
    uint64_t files;               /* of contentType files; else 0 */
    uint64_t room_bytes, folders; /* see ProbeSourceResponse */
    char format[32];              /* "qcow2"; "": not known */
    char reason[64];
    char *validator, *message; /* texts */
    char *node;                /* a text: whose agent was asked last */
    char *digest;              /* a text: of the bytes as served */
    char *version;             /* a text: see ProbeSourceResponse; only with spec.cache */
    char *variant;             /* a text: the same */
    json_t *labels;            /* that the source has for the claim; NULL: none */
    json_t *backup;            /* the choice of agents/backup_source.h; NULL: none */
    bool is_of_backup;
    bool retryable;
    struct dc_cause cause;
    unsigned tries;
    uint64_t at_ms;      /* when it ended */
    uint64_t listing_ms; /* how long it has listed files; 0: it has not */
};

/* How long what it has found may still be acted on; 0: not any more. */
uint64_t dc_probe_fresh_ms(const struct dc_probe_findings *p, uint64_t now_ms);

/* The fill that was last asked for. Void when the hidden claim or the generation is another one by now. */
struct dc_fill_findings {
    enum dc_obs_fill_state state;
    char hidden_uid[DC_UID_SIZE];
    int64_t generation;
    uint64_t total_bytes, durable_bytes; /* of the volume; total 0: not known */
    uint64_t served_bytes, pulled_bytes; /* of the source; served 0: not known */
    uint64_t verified_bytes;             /* of the volume, read back */
    uint64_t total_files, written_files, unverified_files; /* of contentType files; else 0 */
    uint64_t rate; /* durable bytes a second, over the last seconds */
    uint64_t rate_bytes, rate_ms;
    struct {
        uint64_t since_ms, from_bytes;
        bool is_reported;
    } tail; /* see claims/zeroing.h */
    char reason[64], format[32];
    char *digest, *message;     /* texts */
    char *labels, *content_sum; /* texts: as in FillStatus */
    char *refused_by; /* a text: the driver that did not let the agent have a volume */
    bool retryable, volume_missing;
    unsigned repeats;          /* dc_fill_count_repeats() of the previous try. */
    uint64_t repeated_failure; /* A hash of how the previous try failed. */
    struct dc_cause cause;
    unsigned lost;
    uint64_t at_ms;
    char *checkpoint;  /* of a worker's fill, from malloc; NULL: none */
    bool unsaved;      /* it is another one than that on the hidden claim */
    bool starts_over;  /* what is there is of no use to the next try */
    unsigned idle;     /* tries in a row before this one that brought nothing new */
    uint64_t saved_ms; /* when it was last put there; 0: never */
    uint64_t reached;  /* durable bytes, at most, of all tries before this one */
    uint64_t begun_ms; /* when it was first asked for, by this controller */
    uint64_t renew_ms; /* when its agent is to get a new login; 0: never */
    bool upload_ready, upload_empty; /* an upload is awaited or coming; nothing has come */
    enum dc_volume_use use;
    char *upload_problem; /* a text: why the last one was of no use */
    char *download_waits; /* a text: for what, and until when */
    bool export_over;     /* the agent elsewhere has let go of what was copied */
    unsigned export_lost;
    uint64_t export_ms;   /* lost: when */
    char *export_message; /* a text */
    /* claims/fills.c: what keeps this up to date, NULL: nothing does; others whose fills it reports */
    struct dc_fill_stream *stream;
    struct dc_entry *stream_next, *stream_prev;
    uint64_t change;             /* of what was told last: what is older comes too late */
    bool starting;               /* StartFill is not answered yet */
    bool unheard;                /* it has not named this fill since it was asked for all */
    enum dc_fill_wait waits_for; /* The kind of download_waits. */
};

/* The pod of the claim that goes, and the last that has gone. */
struct dc_worker_findings {
    bool exists;
    uint64_t going; /* A hash of its UID. */
    uint64_t overdue_ms, ended_ms;
};

/* Of a Clone that the driver does not make as it is asked to: see observe/fallback.h. */
struct dc_fallback_findings {
    enum dc_refused refused;
    char *counted_uid; /* The last refused PVC that was counted in classes_tried. */
    unsigned classes_tried;
    uint64_t awaited, since_ms; /* a hash of what the driver is to do; 0: nothing */
    bool failed;                /* it has reported a failure at that */
};

/* Forget all of it. The fill is one that nobody watches any more. */
void dc_probe_forget(struct dc_probe_findings *p);
/* What one probe has found, for another claim too. False: out of memory, and *to is as it was. */
bool dc_probe_copy(struct dc_probe_findings *to, const struct dc_probe_findings *from);
void dc_secrets_forget(struct dc_secrets_findings *s);
void dc_fill_forget(struct dc_fill_findings *f);

/*
 * Tries in a row of this hidden claim that brought nothing new, before the last one; 0 as soon as that has. Those
 * of which nothing is known (pods that never ran, another controller's) brought nothing.
 */
unsigned dc_fill_idle(const struct dc_fill_findings *f, const char *hidden_uid,
                      int64_t generation);
/* How many tries in a row, including the last one, have failed in the same way without progress. */
unsigned dc_fill_count_repeats(const struct dc_fill_findings *f);
/* A worker tells from where another one can go on; "": it does not. */
void dc_fill_take_checkpoint(struct dc_fill_findings *f, const char *text);
/* It is of no use any more, nor to another controller: the hidden claim's goes with the next try's record. */
void dc_fill_drop_checkpoint(struct dc_fill_findings *f);
/* Forget the last try, but for what decides how soon the next one may begin, and from where. */
void dc_fill_renew(struct dc_fill_findings *f, const char *hidden_uid, int64_t generation);
