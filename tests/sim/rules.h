// SPDX-License-Identifier: Apache-2.0
/*
 * sim/rules.h - the Kubernetes behaviour that the simulation relies on. test_rules.c checks
 * these rules in the simulation, and tests/cluster/kube/test_real_rules.c in a real cluster.
 * They use only sim.h's "Objects", sim_send() and sim_await().
 */
#pragma once
#include "sim/sim.h"

/* The environment in which a rule is tested. */
struct rule_place {
    const char *ns; /* A new, empty namespace. */
    const char *fast_class, *late_class, *snapshot_class;
    struct dc_kube *kube; /* A client that is allowed to watch PVCs. */
};

struct rule {
    const char *name; /* NULL ends a table */
    void (*check)(const struct rule_place *at);
};
// clang-format off
#define RULE(function) {#function, function}
// clang-format on

extern const struct rule server_rules[], neighbour_rules[], workload_rules[];

#define assert_text(object, path, text) \
    assert_string_equal(dc_json_text_or_empty(object, path), text)
#define assert_json(object, path, yaml) \
    assert_string_equal(sim_dump(dc_json_at(object, path)), sim_dump(sim_yaml("%s", yaml)))
