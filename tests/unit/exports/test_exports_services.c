// SPDX-License-Identifier: Apache-2.0
/* test_exports_services.c - which Services a backup stores, and which it reports as omitted. */
#include <string.h>

#include "base/num.h"
#include "exports/manifests/related_manifests.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"

#define SET                                                                                 \
    "{kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}}, " \
    "template: {metadata: {labels: {app: db, team: a, tier: back}}}}}"
#define MACHINE "{kind: VirtualMachine, metadata: {name: lx}, spec: {template: {}}}"

enum fate { OF_OTHERS, NAMED, STORED };

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *parsed = NULL;

    assert_int_equal(dc_yaml_parse(text, strlen(text), &parsed, &err), 0);
    return parsed;
}

TEST(a_service_is_included_if_its_selector_matches_the_workload)
{
    static const struct {
        const char *workload, *selector;
        enum fate expected;
    } rows[] = {
        {SET, "{app: db}", STORED},
        {SET, "{app: db, role: primary}", STORED},
        {SET, "{team: a, role: primary}", NAMED},
        {SET, "{app: db, tier: front}", OF_OTHERS},
        {SET, "{app: web, team: a}", OF_OTHERS},
        {SET, "{role: primary}", OF_OTHERS},
        {MACHINE, "{vmi.kubevirt.io/id: lx}", STORED},
        {MACHINE, "{vm.kubevirt.io/name: lx}", STORED},
        {MACHINE, "{vmi.kubevirt.io/id: lx2}", OF_OTHERS},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *workload = parse(rows[i].workload);
        dc_autojson json_t *service = json_pack("{s{ss} s{so}}", "metadata", "name", "front",
                                                "spec", "selector", parse(rows[i].selector));
        const enum fate is = dc_ex_is_service_of(service, workload)       ? STORED
                             : dc_ex_may_be_service_of(service, workload) ? NAMED
                                                                          : OF_OTHERS;

        if (is != rows[i].expected)
            fail_msg("%s gives %d", rows[i].selector, is);
    }
}
