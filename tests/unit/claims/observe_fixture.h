// SPDX-License-Identifier: Apache-2.0
/* unit/claims/observe_fixture.h - one object of each kind, as they are while P is Bound and filled. */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "claims/observe.h"

#define OBSERVED_HIDDEN_UID "p-1" /* UID */

extern const char observed_claim[];
extern const char observed_hidden[];
extern const char observed_volume[];
extern const char observed_class[];
extern const char observed_driver[];
extern const char observed_import[];
extern const char observed_node[];
extern const char observed_csinode[];
extern const char observed_pod[];

struct observe_world {
    struct dc_kube_cache *claims, *volumes, *classes, *drivers, *imports, *clones, *attachments,
        *nodes, *csinodes, *cdi_configs, *pods, *workers, *templates, *users;
    struct dc_placements placements;
    struct dc_caches caches;
    struct dc_key_list entries;
    struct dc_entry *e;
};

/* JSON with ' for " */
json_t *observe_parse(const char *text);
void observe_put(struct dc_kube_cache *c, const char *text);

/* Of cmocka: *state is a struct observe_world with empty caches and the entry of U. */
int observe_setup(void **state);
int observe_teardown(void **state);
void observed_fill(struct observe_world *w); /* all objects into the caches */
void observe_entry(struct observe_world *w, struct dc_observation *s);
