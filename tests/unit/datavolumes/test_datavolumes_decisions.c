// SPDX-License-Identifier: Apache-2.0
/* test_datavolumes_decisions.c - when a DataVolume deletes its source, and when it succeeds. */
#include "base/num.h"
#include "datavolumes/decisions.h"
#include "lib/test.h"

#define OWN         .claim.owner = DC_DV_OWN
#define BOUND       OWN, .claim.bound = true
#define UNVERIFIED  BOUND, .claim.unverified = true
#define PHASE(name) .population.phase = DC_PHASE_##name
#define UNREADABLE                                                          \
    PHASE(Failed), .member = "http", .population.reason = "SourceNotFound", \
                   .population.remedy = DC_REMEDY_SOURCE
#define ROW(action, step, ...)                  \
    {                                           \
        __LINE__, DC_DV_##action, DC_DV_##step, \
        {                                       \
            __VA_ARGS__                         \
        }                                       \
    }

static const struct {
    int line;
    enum dc_dv_action action;
    enum dc_dv_step step;
    struct dc_dv_observed observed;
} rows[] = {
    /* Deleting the source. */
    ROW(DELETE_SOURCE, SUCCEEDED, BOUND, .source_exists = true),
    ROW(REST, SUCCEEDED, BOUND),
    ROW(REST, SUCCEEDED, BOUND, .source_exists = true, .claim.held = true),
    ROW(REST, SUCCEEDED, BOUND, .source_exists = true, .source_stays = true),
    ROW(REST, SUCCEEDED, BOUND, .source_exists = true, .deleting = true),
    ROW(REST, PENDING, BOUND, .source_exists = true, .claim.deleting = true),
    ROW(REST, PENDING, UNVERIFIED, .source_exists = true, .lacks_annotations = true),
    ROW(DELETE_SOURCE, PENDING, .reference.state = DC_DV_REFERENCE_CHANGED,
        .refusal.kind = DC_DV_QUOTA),
    ROW(CREATE_CLAIM, PENDING, .reference.state = DC_DV_REFERENCE_CHANGED,
        .source_exists = true),
    /* Protecting the PVC. */
    ROW(UNMARK_CLAIM, PENDING, OWN, .claim.prunable = true),
    ROW(ADD_FINALIZER, SUCCEEDED, BOUND, .lacks_finalizer = true),
    ROW(REST, PENDING, OWN, .lacks_finalizer = true),
    ROW(ADD_FINALIZER, PENDING, .claim.owner = DC_DV_ADOPTABLE, .lacks_finalizer = true),
    ROW(ADOPT_CLAIM, PENDING, .claim.owner = DC_DV_ADOPTABLE),
    /* Success. */
    ROW(ANNOTATE, SUCCEEDED, BOUND, .lacks_annotations = true),
    ROW(REST, SUCCEEDED, UNVERIFIED, .before = DC_DV_SUCCEEDED),
    ROW(REST, PENDING, OWN, .before = DC_DV_SUCCEEDED),
    ROW(REST, FAILED, UNVERIFIED, .before = DC_DV_SUCCEEDED, .claim.unfilled = true),
    ROW(REST, RUNNING, OWN, PHASE(Succeeded)),
    ROW(REST, PENDING, .claim.owner = DC_DV_FOREIGN, .claim.bound = true,
        .before = DC_DV_RUNNING),
    ROW(REST, SUCCEEDED, .claim.owner = DC_DV_FOREIGN, .claim.bound = true,
        .pre_populated = true),
    ROW(CREATE_SOURCE, PENDING, .before = DC_DV_SUCCEEDED),
    ROW(CREATE_SOURCE, RUNNING, .before = DC_DV_RUNNING),
    ROW(REST, WAITING, OWN, .claim.provided = true),
    ROW(REST, RUNNING, OWN, .claim.provided = true, .before = DC_DV_RUNNING),
    /* Retries. */
    ROW(REST, SCHEDULED, OWN, PHASE(Pending), .member = "http",
        .population.reason = "SourceNotFound", .population.remedy = DC_REMEDY_SOURCE),
    ROW(PAUSE, RUNNING, OWN, UNREADABLE),
    ROW(RETRY, RUNNING, OWN, UNREADABLE, .failed_ms = UINT32_MAX),
    ROW(REST, SUCCEEDED, BOUND, UNREADABLE),
    ROW(REST, FAILED, OWN, UNREADABLE, .claim.lost = true),
    ROW(REST, PENDING, .claim.owner = DC_DV_FOREIGN, UNREADABLE),
    /* The source's labels are copied only once it may be read. */
    ROW(REST, SCHEDULED, OWN, .lacks_labels = true, PHASE(Pending)),
    ROW(LABEL, PENDING, OWN, .lacks_labels = true, .origin_local = true),
    ROW(LABEL, SUCCEEDED, BOUND, .lacks_labels = true),
    ROW(LABEL, SCHEDULED, OWN, .lacks_labels = true, PHASE(Provisioning)),
    ROW(LABEL, RUNNING, OWN, .lacks_labels = true, PHASE(Filling)),
    ROW(LABEL, WAITING, OWN, .lacks_labels = true, PHASE(Pending),
        .population.reason = "WaitForFirstConsumer"),
    ROW(LABEL, PENDING, .lacks_class = true, .lacks_labels = true, .origin_local = true),
    ROW(REST, PENDING, .lacks_class = true, .lacks_labels = true),
    ROW(REST, PENDING, .class_without_modes = "slow", .origin_local = true),
    /* The size matters only for a PVC that has to be created. */
    ROW(REST, FAILED, .size = DC_DV_SIZE_UNREPORTED),
    ROW(REST, PENDING, .size = DC_DV_SIZE_UNREPORTED, .pre_populated = true),
    ROW(REST, PENDING, .size = DC_DV_SIZE_UNREPORTED, OWN),
};

TEST(each_observation_gets_the_expected_action_and_step)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_dv_observed o = rows[i].observed;

        o.member = o.member ? o.member : "";
        o.population.reason = o.population.reason ? o.population.reason : "";
        o.population.message = o.population.last_error = "";
        if (dc_dv_choose_action(&o) != rows[i].action || dc_dv_choose_step(&o) != rows[i].step)
            fail_msg("line %d: action %d, stage %d", rows[i].line, dc_dv_choose_action(&o),
                     dc_dv_choose_step(&o));
    }
}

TEST(only_a_new_pvc_needs_its_clone_source)
{
    assert_false(dc_dv_lacks_origin(
        &(struct dc_dv_observed){OWN, .reference.state = DC_DV_REFERENCE_WAITS}));
    assert_false(dc_dv_lacks_origin(&(struct dc_dv_observed){
        .pre_populated = true, .reference.state = DC_DV_REFERENCE_WAITS}));
}
