// SPDX-License-Identifier: Apache-2.0
/* cli/claims.h - claims that name a source: how far they are filled, as data and as text. Pure, unless it takes a session or prints. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/cluster_session.h"
#include "cli/options.h"
#include "cli/text.h"
#include "decant/err.h"
#include "runtime/activity.h"

/* The age up to which a claim without a report is no sign of trouble. Two seconds are promised. */
#define CLI_FIRST_REPORT_S 30

/* Strings are borrowed from the objects; "" where there is nothing to say. */
struct cli_claim {
    const char *ns, *name;
    const char
        *phase; /* of the Population; "Waiting": there is none yet, "Bound": none any more */
    double percent;       /* 0..100; below 0: not known                                 */
    uint64_t done, total; /* bytes; total 0: not known                                  */
    uint64_t rate;        /* bytes a second; 0: not known                               */
    const char *node;
    const char *reason, *message, *last_error;
    int64_t waiting_s; /* since the claim was made, unless it is done; -1: not known  */
    int64_t failing_s; /* since status.failingSince; -1: it is not failing */
    enum dc_state state;
};

/* Either may be NULL, not both. False: the claim is none of ours, or is over and done with. */
bool cli_claim_read(const json_t *claim, const json_t *population, int64_t now_ms,
                    struct cli_claim *ret);

bool cli_claim_done(const struct cli_claim *c);
bool cli_claim_failed(const struct cli_claim *c);
bool cli_claim_moves(const struct cli_claim *c); /* bytes are being written */
/* Nothing moves until somebody does something, or time passes. */
bool cli_claim_waits(const struct cli_claim *c);
/* Seconds until it is filled, at the present rate; false: not known. */
bool cli_claim_eta(const struct cli_claim *c, uint64_t *ret_s);

/* What waits or runs, then what is done; each by namespace and name. For qsort(). */
int cli_claim_order(const void *a, const void *b);

/* "96.0 MiB/s" as bytes a second; 0: it is none. */
uint64_t cli_rate_of(const char *s);

/* A new reference; NULL: out of memory. */
json_t *cli_claim_json(const struct cli_claim *c);

/* --- Lists --- */

/* What is asked for. Borrowed. */
struct cli_scope {
    const char *ns;   /* NULL: all namespaces */
    const char *name; /* of a claim; NULL: all */
};

struct cli_claim_list {
    struct cli_claim *claims; /* which borrow from the objects */
    size_t n;
    json_t *protection; /* from cli_list_protection(); may be NULL */
    json_t *kept;       /* from cli_list_kept_volumes(); may be NULL */
};

/*
 * From arrays of PersistentVolumeClaims and of Populations, which stay as long as *ret. What is
 * none of ours is left out. DC_NO_MEMORY.
 */
int cli_claim_list_make(const json_t *claims, const json_t *populations, int64_t now_ms,
                        struct cli_claim_list *ret, struct dc_err *err);
void cli_claim_list_done(struct cli_claim_list *s);

/* On standard output, as wide as it is. DC_INTERNAL: it cannot be written. */
int cli_claim_list_print(const struct cli_claim_list *s, const struct cli_scope *place,
                         enum cli_output output, struct dc_err *err);

/* --- Snapshots, schedules, backups and restores: status_protection.c --- */

#define CLI_PROTECTION_KINDS 3
extern const enum dc_kube_kind cli_protection_kinds[CLI_PROTECTION_KINDS];
/* Append the health of an object of such a kind. Returns false if out of memory. */
bool cli_add_protection_item(json_t *items, enum dc_kube_kind kind, const json_t *object);
/* *ret is a new array with the health of each object. ns NULL: all namespaces. */
int cli_list_protection(struct cli_session *s, const char *ns, json_t **ret,
                        struct dc_err *err);
void cli_format_protection(const struct cli_text *how, const json_t *items, struct dc_buf *out);

/* --- PVs that wait for an administrator: kept_volumes.c --- */

/* *ret is a new array, or NULL if the user may not list PVs. */
int cli_list_kept_volumes(struct cli_session *s, json_t **ret, struct dc_err *err);
void cli_format_kept_volumes(const struct cli_text *how, const json_t *items,
                             struct dc_buf *out);

/* --- As text: status_table.c --- */

/* A table with bars, below each row what its claim waits for, and a summary. */
void cli_text_table(const struct cli_text *how, const struct cli_claim *claims, size_t n,
                    struct dc_buf *out);
/* One line about one claim. */
void cli_text_line(const struct cli_text *how, const struct cli_claim *c, struct dc_buf *out);

/* --- Whether a Bound claim was filled: Kubernetes also binds it to a volume that was lying about --- */

/*
 * Pure. By the PersistentVolume, which most users may not read; without it by the Population. Both may be NULL. False: the
 * claim was filled, or nothing shows that it was not.
 */
bool cli_claim_is_unfilled(const json_t *claim, const json_t *volume, const json_t *population);

/* The same, asked of the cluster. DC_PRECONDITION: it was not filled. */
int cli_check_filled(struct cli_session *s, const json_t *claim, struct dc_err *err);
