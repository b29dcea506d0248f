// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/plan.h - what a DataSource leads to, and whether that can be cloned. Pure functions.
 *
 *     DataSource -> claim or VolumeSnapshot
 *     DataSource -> another DataSource of its namespace -> claim or VolumeSnapshot
 *
 * The reasons are those of CDI, which clients compare (pkg/controller/datasource-controller.go and its tests).
 */
#pragma once
#include <stdbool.h>

enum dc_ds_kind { DC_DS_NOTHING, DC_DS_CLAIM, DC_DS_SNAPSHOT, DC_DS_DATASOURCE };

/* An object. Texts are borrowed, and "" where kind is NOTHING. */
struct dc_ds_ref {
    enum dc_ds_kind kind;
    const char *ns, *name;
};

/* Texts are borrowed. */
struct dc_ds_observed {
    struct dc_ds_ref self;  /* the DataSource                    */
    struct dc_ds_ref named; /* what its spec names               */
    bool next_exists;       /* named is a DataSource that exists */
    struct dc_ds_ref next;  /* what the spec of that names       */
    /* The claim or snapshot of dc_ds_find_origin(). */
    struct {
        bool exists;       /* and is not being deleted                           */
        bool ready;        /* the claim has its data, the snapshot is ready to use */
        const char *phase; /* of the DataVolume with the claim's name; "": none  */
        bool unfilled;     /* the claim is bound to a volume without its data    */
    } origin;
};

#define DC_DS_TEXT_SIZE 768 /* two names of 253 characters, two namespaces, and a sentence */

struct dc_ds_plan {
    bool ready;
    const char *reason; /* static, or origin.phase */
    char message[DC_DS_TEXT_SIZE];
    struct dc_ds_ref origin; /* as dc_ds_find_origin() says */
};

/* The claim or snapshot, whether it exists or not; NOTHING: the DataSource leads to none. */
struct dc_ds_ref dc_ds_find_origin(const struct dc_ds_observed *o);
/* *ret borrows from o. */
void dc_ds_plan_next(const struct dc_ds_observed *o, struct dc_ds_plan *ret);
