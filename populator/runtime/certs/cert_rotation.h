// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/cert_rotation.h - decides the next step of certificate rotation, without I/O or
 * a clock.
 *
 * Initially a CA is created (MAKE), and issues the leaf certificates. Each leaf is renewed
 * after two thirds of its lifetime. After two thirds of the CA's lifetime, it is replaced in
 * three steps:
 *
 *     ANNOUNCE   add a new CA to all trust bundles
 *     SWITCH     reissue all leaves from the new CA
 *     RETIRE     remove the old CA from the bundles
 *
 * The steps are dc_rotation_settle_s() apart, so peers that lag by less than that still trust
 * each other. All state is in the Secrets, so a new controller can continue after any step.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"
#include "runtime/certs/ca.h"

/*
 * Who manages a Secret. One without our label was supplied by an administrator, and is never
 * modified.
 */
enum dc_owner { DC_OWNER_NOBODY, DC_OWNER_US, DC_OWNER_OTHER };

/*
 * The leaf certificates. DC_LEAF_PUBLIC is the one that decant-gateway presents to users'
 * clients, unless an administrator supplies another. The controller presents DC_LEAF_METRICS to
 * scrapers.
 */
enum dc_leaf {
    DC_LEAF_CONTROLLER,
    DC_LEAF_NODE,
    DC_LEAF_GATEWAY,
    DC_LEAF_PUBLIC,
    DC_LEAF_METRICS,
    DC_LEAVES
};

/* The contents of the certificate Secrets. Strings are owned, and NULL if missing. */
struct dc_rotation {
    struct {
        enum dc_owner owner;
        struct dc_key_pair now;  /* The CA that issues certificates. */
        struct dc_key_pair next; /* The next CA: already trusted, but not issuing yet. */
        char *previous;          /* The previous CA's certificate, which is still trusted. */
    } ca;
    struct {
        enum dc_owner owner;
        struct dc_key_pair pair;
        char *bundle;
        int64_t written_s; /* When the Secret was written, or 0 if unknown. */
        /* When an agents' certificate replaced one with only the generic name, or 0. */
        int64_t renamed_s;
    } leaf[DC_LEAVES];
    /* Subject alternative names of the gateway's public certificate; borrowed. */
    const char *public_names;
    /* The same if DC_LEAF_NODE is the certificate of a bundle. NULL for Decant's own agents. */
    const char *bundle_names;
    bool needs_metrics_leaf;
};
/* Wipe the keys, free all strings and zero the struct. */
void dc_rotation_done(struct dc_rotation *r);

struct dc_lifetimes {
    uint64_t leaf_s, ca_s;
};
/*
 * Parse lifetimes such as "90d", "12h", "30m" or "45s". If `ca` is NULL, it is ten times
 * `leaf`. Fails with DC_BAD_INPUT and the name of the invalid option.
 */
int dc_lifetimes_parse(const char *leaf, const char *ca, struct dc_lifetimes *ret,
                       struct dc_err *err);
/* Return the time to allow for a changed Secret to reach all its users. */
uint64_t dc_rotation_settle_s(const struct dc_lifetimes *lifetimes);

/* Return the PEM bundle of all trusted CAs, which the caller frees, or NULL without a CA. */
char *dc_rotation_bundle(const struct dc_rotation *r);

enum dc_rotation_step {
    DC_ROTATION_REST,
    DC_ROTATION_STUCK, /* A CA supplied by an administrator is unusable. */
    DC_ROTATION_MAKE,
    DC_ROTATION_ANNOUNCE,
    DC_ROTATION_SWITCH,
    DC_ROTATION_RETIRE,
    DC_ROTATION_LEAF_CONTROLLER,
    DC_ROTATION_LEAF_NODE,
    DC_ROTATION_LEAF_GATEWAY,
    DC_ROTATION_LEAF_PUBLIC,
    DC_ROTATION_LEAF_METRICS,
};
/* Return the step's name, such as "ANNOUNCE". */
const char *dc_rotation_name(enum dc_rotation_step step);

/*
 * Return the next step. For DC_ROTATION_REST, *ret_due_s is the latest time to check again, in
 * seconds since the epoch.
 */
enum dc_rotation_step dc_rotation_next(const struct dc_rotation *r,
                                       const struct dc_lifetimes *lifetimes, int64_t now_s,
                                       int64_t *ret_due_s);

/*
 * Apply a step to *r, generating keys as needed. The caller then writes the one Secret that
 * changed: the leaf's or the CA's. On failure, *r is unchanged.
 */
int dc_rotation_apply_step(struct dc_rotation *r, enum dc_rotation_step step,
                           const struct dc_lifetimes *lifetimes, int64_t now_s,
                           struct dc_err *err);

/*
 * Return the step for a bundle, whose Secret is in leaf[DC_LEAF_NODE]: DC_ROTATION_LEAF_NODE,
 * DC_ROTATION_REST, or DC_ROTATION_STUCK without a usable CA.
 */
enum dc_rotation_step dc_rotation_next_for_bundle(const struct dc_rotation *r,
                                                  const struct dc_lifetimes *lifetimes,
                                                  int64_t now_s);

/*
 * Return until when the agents that mount leaf[DC_LEAF_NODE] can be expected to have only the
 * generic name instead of `name`: forever if the certificate lacks `name`, and otherwise until
 * kubelet has delivered the first one that has it.
 */
int64_t dc_rotation_generic_name_until_s(const struct dc_rotation *r, const char *name,
                                         const struct dc_lifetimes *lifetimes);
