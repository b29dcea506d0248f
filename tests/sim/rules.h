// SPDX-License-Identifier: Apache-2.0
/*
 * sim/rules.h - what the simulation claims of Kubernetes. test_rules.c holds the simulation to these rules, and
 * tests/cluster/kube/test_real_rules.c a real cluster. They use sim.h's "Objects", sim_send() and sim_await() only.
 */
#pragma once
#include "sim/sim.h"

/* Where a rule is tried. */
struct rule_place {
    const char *ns; /* new, and empty */
    const char *fast_class, *late_class, *snapshot_class;
    struct dc_kube *kube; /* may watch claims */
};

struct rule {
    const char *name; /* NULL ends a table */
    void (*check)(const struct rule_place *at);
};

extern const struct rule server_rules[], neighbour_rules[];

#define assert_text(object, path, text) \
    assert_string_equal(dc_json_text_or_empty(object, path), text)
#define assert_json(object, path, yaml) \
    assert_string_equal(sim_dump(dc_json_at(object, path)), sim_dump(sim_yaml("%s", yaml)))
