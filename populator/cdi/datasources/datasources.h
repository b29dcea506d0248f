// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/datasources.h - CDI's kind DataSource, on clusters where nobody else serves it: what one leads to, and
 * whether that can be cloned.
 *
 *     DataSource -> claim or VolumeSnapshot
 *     DataSource -> another DataSource of its namespace -> claim or VolumeSnapshot
 *
 * The reasons are those of CDI, which clients compare (pkg/controller/datasource-controller.go and its tests).
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_datasources_controller; /* without settings */

/* Whose a DataSource and an image are: the name of a DataImportCron. */
#define DC_DS_LABEL_CRON "cdi.kubevirt.io/dataImportCron"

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
    /* The claim or snapshot that it leads to. */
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
    struct dc_ds_ref
        origin; /* the claim or snapshot, whether it exists or not; NOTHING: none */
};

/* Borrowed from the view. */
struct dc_ds_observation {
    struct dc_ds_observed observed;
    const json_t *origin; /* the claim or snapshot; NULL: there is none */
};

/* source: spec.source of a DataVolume or DataSource in namespace ns, which is that of what is named without one. */
struct dc_ds_ref dc_ds_read_source(const json_t *source, const char *ns);
/* The view has DataSources, DataVolumes, claims, volumes and VolumeSnapshots. */
void dc_ds_observe(struct dc_view *v, const json_t *datasource, struct dc_ds_observation *ret);
/* *ret borrows from o. */
void dc_ds_plan_next(const struct dc_ds_observed *o, struct dc_ds_plan *ret);

/* "kubevirt.io/..." and "instancetype.kubevirt.io/...", but none that says whose an object is. */
bool dc_ds_is_for_clients(const char *label);

/* The status; previous may be NULL. NULL: out of memory. */
json_t *dc_ds_status_make(const struct dc_ds_plan *plan, const json_t *previous,
                          const char *now);

/*
 * Labels that the DataSource lacks of its claim or snapshot: KubeVirt's, such as the instance type that suits the
 * image. NULL: none, or out of memory.
 */
json_t *dc_ds_labels_make(const json_t *datasource, const json_t *origin);
