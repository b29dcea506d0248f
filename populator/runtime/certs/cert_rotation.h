// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/cert_rotation.h - which of our certificates is made next. Decides alone: no
 * clock, no I/O.
 *
 *     none -> MAKE -> both leaves
 *     two thirds of a leaf's life -> that leaf
 *     two thirds of the authority's life -> ANNOUNCE its successor: it goes into both bundles
 *         -> all have had time to see that -> SWITCH: it signs both leaves
 *         -> all have had time to see that -> RETIRE: the old one leaves the bundles
 *
 * So whoever is behind by less than dc_rotation_settle_s() trusts, and is trusted. Nothing but the
 * Secrets is remembered: a controller that ends between two steps is followed by one that sees
 * the same and goes on.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"
#include "runtime/certs/ca.h"

/* Whose a Secret is. What has not our label was put there by somebody and is never written. */
enum dc_owner { DC_OWNER_NOBODY, DC_OWNER_US, DC_OWNER_OTHER };

/* EDGE: what people's clients see of decant-gateway, unless somebody brings one that they know. */
enum dc_leaf { DC_LEAF_CONTROLLER, DC_LEAF_NODE, DC_LEAF_GATEWAY, DC_LEAF_EDGE, DC_LEAVES };

/* What the Secrets hold. Texts are from malloc; NULL where there is none. */
struct dc_rotation {
    struct {
        enum dc_owner owner;
        struct dc_key_pair now;  /* signs                                 */
        struct dc_key_pair next; /* announced: in the bundles, signs later */
        char *previous;          /* certificate: in the bundles still      */
    } ca;
    struct {
        enum dc_owner owner;
        struct dc_key_pair pair;
        char *bundle;
        int64_t written_s; /* 0: not known */
    } leaf[DC_LEAVES];
    const char *edge_names; /* of dc_leaf_spec, for EDGE; borrowed */
};
void dc_rotation_done(struct dc_rotation *r); /* overwrites keys, frees, zeroes */

struct dc_lifetimes {
    uint64_t leaf_s, ca_s;
};
/*
 * From options: "90d", "12h", "30m", "45s"; ca NULL: ten times leaf. DC_BAD_INPUT names the
 * option that cannot be.
 */
int dc_lifetimes_parse(const char *leaf, const char *ca, struct dc_lifetimes *ret,
                       struct dc_err *err);
/* How long it may take until what is in a Secret is used by everybody. */
uint64_t dc_rotation_settle_s(const struct dc_lifetimes *lifetimes);

/* Everybody whose certificates are to be trusted, PEM, from malloc; NULL: no memory. */
char *dc_rotation_bundle(const struct dc_rotation *r);

enum dc_rotation_step {
    DC_ROTATION_REST,
    DC_ROTATION_STUCK, /* somebody else's authority cannot sign */
    DC_ROTATION_MAKE,
    DC_ROTATION_ANNOUNCE,
    DC_ROTATION_SWITCH,
    DC_ROTATION_RETIRE,
    DC_ROTATION_LEAF_CONTROLLER,
    DC_ROTATION_LEAF_NODE,
    DC_ROTATION_LEAF_GATEWAY,
    DC_ROTATION_LEAF_EDGE,
};
const char *dc_rotation_name(enum dc_rotation_step step); /* "ANNOUNCE" */

/* *ret_due_s, with REST: when to look again at the latest, in seconds since 1970. */
enum dc_rotation_step dc_rotation_next(const struct dc_rotation *r,
                                       const struct dc_lifetimes *lifetimes, int64_t now_s,
                                       int64_t *ret_due_s);

/*
 * Do a step in *r, for which it makes keys; writing the one Secret that it changes is the caller's:
 * that of the leaf, else that of the authority. On failure *r is as it was.
 */
int dc_rotation_do(struct dc_rotation *r, enum dc_rotation_step step,
                   const struct dc_lifetimes *lifetimes, int64_t now_s, struct dc_err *err);
