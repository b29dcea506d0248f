// SPDX-License-Identifier: Apache-2.0
/*
 * claims/claim_findings.h - what was found out about a claim: by a look at its source, of Secrets, and by the
 * agent that fills.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "agents/source.h"
#include "plan/plan.h"
#include "runtime/names.h"

struct dc_entry;
struct dc_fill_stream;

/*
 * Texts that most claims have none of, and thousands of claims are under way: they are kept where there
 * are any, and are NULL elsewhere. Longer ones are cut.
 */
#define DC_TEXT_SIZE 640
/* Keep a copy of value. False: out of memory, and then there is none. */
bool dc_text_set(char **text, const char *value);
/* As everybody reads it; "": there is none. Borrowed. */
static inline const char *dc_text(const char *text)
{
    return text ? text : "";
}

struct dc_probe_findings {
    enum dc_probe_state state;
    uint64_t virtual_bytes;
    char format[32]; /* "qcow2"; "": not known */
    char reason[64];
    char *validator, *message; /* texts */
    char *digest;              /* a text: of the bytes as served */
    json_t *labels;            /* that the source has for the claim; NULL: none */
    bool retryable;
    unsigned tries;
    uint64_t at_ms; /* when it ended */
};

struct dc_secrets_findings {
    enum dc_secrets_state state;
    struct dc_credentials have;
    char volume[DC_UID_SIZE]; /* UID of the V whose secrets are in it; "": the source's alone */
    char *problem;            /* a text */
    bool of_volume;           /* MISSING: the driver of a volume needs it */
    unsigned tries;
    uint64_t at_ms;
};

/* The fill that was last asked for. Void when P or the generation is another one by now. */
struct dc_fill_findings {
    enum dc_obs_fill_state state;
    char hidden_uid[DC_UID_SIZE];
    int64_t generation;
    uint64_t total_bytes, durable_bytes; /* of the volume; total 0: not known  */
    uint64_t served_bytes, pulled_bytes; /* of the source; served 0: not known */
    uint64_t rate;                       /* durable bytes a second, over the last seconds */
    uint64_t rate_bytes, rate_ms;
    char reason[64];
    char *digest, *message; /* texts */
    char *refused_by;       /* a text: the driver that did not let the agent have a volume */
    bool retryable;
    unsigned lost;
    uint64_t at_ms;
    char *checkpoint;  /* of a worker's fill, from malloc; NULL: none */
    bool unsaved;      /* it is another one than that on P             */
    bool starts_over;  /* what is there is of no use to the next try   */
    uint64_t saved_ms; /* when it was last put there; 0: never         */
    unsigned idle;     /* tries of P in a row before this one that brought nothing new */
    uint64_t reached;  /* durable bytes, at most, of all tries before this one         */
    uint64_t begun_ms; /* when it was first asked for, by this controller       */
    bool upload_ready, upload_empty; /* an upload is awaited or coming; nothing has come */
    enum dc_volume_use use;
    char *upload_problem; /* a text: why the last one was of no use       */
    char *download_waits; /* a text: for what, and until when             */
    bool export_over;     /* the agent elsewhere has let go of what was copied */
    unsigned export_lost;
    uint64_t export_ms;   /* lost: when */
    char *export_message; /* a text     */
    /* fill_stream.c: what keeps this fresh, NULL: nothing does; others whose fills it tells of */
    struct dc_fill_stream *stream;
    struct dc_entry *stream_next, *stream_prev;
    uint64_t change; /* of what was told last: what is older comes too late */
    bool unheard;    /* it has not named this fill since it was asked for all */
};

/* The pod of U that goes, and the last that has gone. */
struct dc_worker_findings {
    char going[DC_UID_SIZE]; /* its UID */
    uint64_t overdue_ms, ended_ms;
};

/* Forget all of it. The fill is one that nobody watches any more. */
void dc_probe_forget(struct dc_probe_findings *p);
/* What one probe has found, for another claim too. False: out of memory, and *to is as it was. */
bool dc_probe_copy(struct dc_probe_findings *to, const struct dc_probe_findings *from);
void dc_secrets_forget(struct dc_secrets_findings *s);
void dc_fill_forget(struct dc_fill_findings *f);

/*
 * Tries in a row of this P that brought nothing new, before the last one; 0 as soon as that has. Those
 * of which nothing is known (pods that never ran, another controller's) brought nothing.
 */
unsigned dc_fill_idle(const struct dc_fill_findings *f, const char *hidden_uid,
                      int64_t generation);
/* A worker tells from where another one can go on; "": it does not. */
void dc_fill_take_checkpoint(struct dc_fill_findings *f, const char *text);
/* It is of no use any more, nor to another controller: the hidden claim's goes with the next try's record. */
void dc_fill_drop_checkpoint(struct dc_fill_findings *f);
/* Forget the last try, but for what decides how soon the next one may begin, and from where. */
void dc_fill_renew(struct dc_fill_findings *f, const char *hidden_uid, int64_t generation);

/* An agent or a pod refuses a call: may it accept the same one later? */
bool dc_call_passes(enum dc_err_kind kind);
