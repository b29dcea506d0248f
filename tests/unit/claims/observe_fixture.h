// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/observe_fixture.h - one object of each kind, while the temporary PVC is Bound and
 * being populated.
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "lib/view_fixture.h"
#include "observe/observe.h"
#include "observe/placement.h"
#include "shared/agent_client/pod_lookup.h"

#define OBSERVED_HIDDEN_UID "p-1"

extern const char observed_claim[];
extern const char observed_hidden[];
extern const char observed_volume[];
extern const char observed_class[];
extern const char observed_driver[];
extern const char observed_import[];
extern const char observed_node[];
extern const char observed_csinode[];
extern const char observed_pod[];

#define OBSERVED_ENTRIES 512

/* Decant's namespaces are "sys" and "hidden". The clock is fixed at 1 s. */
struct observe_world {
    struct dc_view *view;
    struct dc_observer observer;
    struct dc_entry entries[OBSERVED_ENTRIES];
    struct dc_entry *e; /* The observed entry. Initially that of the PVC "u-1". */
};

/* Parses JSON with single quotes. */
json_t *observe_parse(const char *text);
/* These replace any object with the same name. */
void observe_put(struct observe_world *w, enum dc_kube_kind kind, const char *text);
void observe_set(struct observe_world *w, enum dc_kube_kind kind, const json_t *object);
/* Merges JSON with single quotes into an existing object. */
void observe_merge(struct observe_world *w, enum dc_kube_kind kind, const char *ns,
                   const char *name, const char *text);
void observe_drop(struct observe_world *w, enum dc_kube_kind kind, const json_t *object);
/* Adds an Event that explains why the object with this UID is waiting. */
void observe_problem(struct observe_world *w, const char *uid, const char *message);

/* cmocka's setup function. *state becomes an empty struct observe_world. */
int observe_setup(void **state);
int observe_teardown(void **state);
void observed_fill(struct observe_world *w); /* Adds all of the objects above. */
void observe_select(struct observe_world *w, const char *uid);
void observe_entry(struct observe_world *w, struct dc_observation *s);

/* These change the objects of observed_fill() in the world `w`. */
#define EDIT_VOLUME(json)           observe_merge(w, DC_KUBE_PV, NULL, "v", json)
#define EDIT_TEMPORARY(json)        observe_merge(w, DC_KUBE_PVC, "hidden", "prime-u-1", json)
#define EDIT_CLASS(json)            observe_merge(w, DC_KUBE_STORAGECLASS, NULL, "fast", json)
#define WITH_ANNOTATION(key, value) "{'metadata':{'annotations':{'" key "':'" value "'}}}"
#define WITH_LABEL(key, value)      "{'metadata':{'labels':{'" key "':'" value "'}}}"
#define WITH_DELETION               "{'metadata':{'deletionTimestamp':'2026-01-01T00:00:00Z'}}"
