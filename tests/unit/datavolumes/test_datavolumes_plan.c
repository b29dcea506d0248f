// SPDX-License-Identifier: Apache-2.0
/*
 * test_datavolumes_plan.c - the actions and the status of a DataVolume, with a row for each
 * rule that clients rely on.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "datavolumes/plan.h"

#define WAITS "waiting for a pod"
#define OWN   .claim.owner = DC_DV_OWN
/* A Population's strings are never NULL. */
#define POPULATION(phase_, reason_, message_, error_) \
    .population = {.phase = DC_PHASE_##phase_,        \
                   .reason = (reason_),               \
                   .message = (message_),             \
                   .last_error = (error_),            \
                   .progress = "42.00%",              \
                   .attempt = 1}

struct row {
    const char *rule;
    struct dc_dv_observed o;
    enum dc_dv_action action;
    const char *phase, *progress;
    const char *conditions; /* The reasons of Bound, Running and Ready, with + if it is True. */
    const char *event;      /* "!" marks a warning, and "+" precedes CDI's reasons for it. */
};

static const struct row rows[] = {
    /* The source is created first, and then a PVC with the same name. */
    {"creates the source first",
     {.source = DC_DV_IMPORT},
     DC_DV_CREATE_SOURCE,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"then the claim",
     {.source_exists = true},
     DC_DV_CREATE_CLAIM,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"... at once, if the user has made the source",
     {.source = DC_DV_UPLOAD, .source_given = true},
     DC_DV_CREATE_CLAIM,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"a clone without a size waits for what is cloned",
     {.source = DC_DV_CLONE, .size = DC_DV_SIZE_OF_ORIGIN},
     DC_DV_REST,
     "Pending",
     "N/A",
     "CloneSourceNotBound,,",
     "!CloneSourceNotBound"},
    {"a DataSource is waited for, whatever the size",
     {.source = DC_DV_CLONE, .reference = {DC_DV_REFERENCE_WAITS, "w"}},
     DC_DV_REST,
     "Pending",
     "N/A",
     "DataSourceNotReady,,",
     "!DataSourceNotReady"},
    {"... and one that leads to a third namespace is refused",
     {.source = DC_DV_CLONE,
      .size = DC_DV_SIZE_OF_ORIGIN,
      .reference = {DC_DV_REFERENCE_FORBIDDEN, "f"}},
     DC_DV_REST,
     "Pending",
     "N/A",
     "DataSourceNotAllowed,,",
     "!DataSourceNotAllowed"},
    {"... and one that changes when the Clone is there changes nothing",
     {.source = DC_DV_CLONE, .source_exists = true, .reference = {DC_DV_REFERENCE_CHANGED, ""}},
     DC_DV_CREATE_CLAIM,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"... unless the claim was refused",
     {.source = DC_DV_CLONE,
      .source_exists = true,
      .reference = {DC_DV_REFERENCE_CHANGED, ""},
      .refusal = {DC_DV_QUOTA, "exceeded quota"}},
     DC_DV_DELETE_SOURCE,
     "Pending",
     "N/A",
     "ErrExceededQuota,,ErrExceededQuota",
     "!ErrExceededQuota"},
    {"a restored DataVolume needs no DataSource",
     {.source = DC_DV_CLONE, .pre_populated = true, .reference = {DC_DV_REFERENCE_WAITS, "w"}},
     DC_DV_REST,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"an image without a size: its Import will tell",
     {.size = DC_DV_SIZE_PROBING, .source_exists = true},
     DC_DV_REST,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"... when its server answers",
     {.size = DC_DV_SIZE_PROBING,
      .source_exists = true,
      POPULATION(Resolving, "SourceUnreachable", "503", "503")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "NotFound,Error,",
     "!SourceUnreachable+Error"},
    {"... or why it cannot",
     {.size = DC_DV_SIZE_PROBING,
      .source_exists = true,
      POPULATION(Failed, "SourceNotFound", "404", "404")},
     DC_DV_PAUSE,
     "ImportInProgress",
     "42.00%",
     "NotFound,Error,",
     "!SourceNotFound+Error"},
    {"an image that does not tell its size",
     {.size = DC_DV_SIZE_UNREPORTED, .source_exists = true},
     DC_DV_REST,
     "Failed",
     "N/A",
     "ErrClaimNotValid,,",
     "!ErrClaimNotValid"},
    {"a DataVolume that is deleted gets no claim",
     {.deleting = true},
     DC_DV_REST,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"a deleted claim is waited for, and the phase begins again",
     {OWN, .claim.deleting = true, .claim.bound = true, .before = DC_DV_SUCCEEDED},
     DC_DV_REST,
     "Pending",
     "N/A",
     "+Bound,,",
     "-"},

    /* Phases, in their order. */
    {"a claim that nobody has looked at yet",
     {OWN},
     DC_DV_REST,
     "Pending",
     "N/A",
     "Pending,,",
     "-"},
    {"without a consumer it is PendingPopulation, not WaitForFirstConsumer",
     {OWN, POPULATION(Pending, "WaitForFirstConsumer", WAITS, "")},
     DC_DV_REST,
     "PendingPopulation",
     "N/A",
     "Pending,WaitForFirstConsumer,",
     "PendingPopulation"},
    {"scheduled until data is written",
     {OWN, POPULATION(Provisioning, "Provisioning", "m", "")},
     DC_DV_REST,
     "ImportScheduled",
     "N/A",
     "Pending,Provisioning,",
     "ImportScheduled"},
    {"in progress",
     {OWN, POPULATION(Filling, "Filling", "m", "")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,+Pod is running,TransferRunning",
     "ImportInProgress"},
    {"a clone has phases of its own",
     {OWN, .source = DC_DV_CLONE, POPULATION(Filling, "Filling", "m", "")},
     DC_DV_REST,
     "CloneInProgress",
     "42.00%",
     "Pending,+Pod is running,TransferRunning",
     "CloneInProgress"},
    {"an upload is ready when its Upload is",
     {OWN, .source = DC_DV_UPLOAD, POPULATION(Filling, "WaitingForUpload", "m", "")},
     DC_DV_REST,
     "UploadScheduled",
     "N/A",
     "Pending,WaitingForUpload,",
     "UploadScheduled"},
    {"... and not before",
     {OWN, .source = DC_DV_UPLOAD, .upload_ready = true,
      POPULATION(Filling, "WaitingForUpload", "m", "")},
     DC_DV_REST,
     "UploadReady",
     "42.00%",
     "Pending,+Pod is running,TransferRunning",
     "UploadReady"},
    {"filled, but not seen as bound yet",
     {OWN, POPULATION(Succeeded, "Populated", "m", "")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,+Pod is running,TransferRunning",
     "ImportInProgress"},
    {"a fill that starts over does not go back",
     {OWN, .before = DC_DV_RUNNING, POPULATION(Pending, "StartingOver", "m", "")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,StartingOver,",
     "ImportInProgress"},
    {"what had failed may go on",
     {OWN, .before = DC_DV_FAILED, POPULATION(Provisioning, "Provisioning", "m", "")},
     DC_DV_REST,
     "ImportScheduled",
     "N/A",
     "Pending,Provisioning,",
     "ImportScheduled"},
    {"bound is done",
     {OWN, .claim.bound = true, POPULATION(Succeeded, "Populated", "m", "")},
     DC_DV_REST,
     "Succeeded",
     "100.0%",
     "+Bound,Completed,+",
     "ImportSucceeded"},
    {"the source stays while the fill may need it",
     {OWN, .claim.bound = true, .claim.held = true, .source_exists = true},
     DC_DV_REST,
     "Succeeded",
     "100.0%",
     "+Bound,Completed,+",
     "ImportSucceeded"},
    {"... and then goes",
     {OWN, .claim.bound = true, .source_exists = true},
     DC_DV_DELETE_SOURCE,
     "Succeeded",
     "100.0%",
     "+Bound,Completed,+",
     "ImportSucceeded"},

    /* Errors. */
    {"a failure that passes is an Error while the phase stays",
     {OWN, POPULATION(Filling, "SourceUnreachable", "no route", "no route")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!SourceUnreachable+Error"},
    {"... until something else is said",
     {OWN, POPULATION(Filling, "Filling", "1 MiB are durable", "no route")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,+Pod is running,TransferRunning",
     "ImportInProgress"},
    {"a wrong checksum is final",
     {OWN, .population = {.phase = DC_PHASE_Failed,
                          .reason = "SourceCorrupt",
                          .checksum_differs = true}},
     DC_DV_REST,
     "Failed",
     "N/A",
     "Pending,ChecksumError,",
     "!SourceCorrupt+ChecksumError+ImportFailed"},
    {"... but not other damage, which may be repaired on the server",
     {OWN, POPULATION(Failed, "SourceCorrupt", "bad gzip", "bad gzip")},
     DC_DV_PAUSE,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!SourceCorrupt+Error"},
    {"a volume that is too small is tried as often as clients wait for",
     {OWN, .failed_ms = 80000, .retries = 3, POPULATION(Failed, "VolumeTooSmall", "m", "m")},
     DC_DV_RETRY,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!VolumeTooSmall+Error"},
    {"a clone that is too small",
     {OWN, .source = DC_DV_CLONE, POPULATION(Failed, "ClaimTooSmall", "m", "m")},
     DC_DV_REST,
     "Failed",
     "N/A",
     "Pending,Error,",
     "!ClaimTooSmall+Error+CloneValidationFailed"},
    {"a clone of what does not exist",
     {.source = DC_DV_CLONE, .size = DC_DV_SIZE_OF_ORIGIN, .missing = "golden"},
     DC_DV_REST,
     "Pending",
     "N/A",
     "CloneWithoutSource,,CloneWithoutSource",
     "!CloneSourceNotBound+CloneWithoutSource"},
    {"... also through a DataSource",
     {.source = DC_DV_CLONE, .missing = "golden", .reference = {DC_DV_REFERENCE_WAITS, "w"}},
     DC_DV_REST,
     "Pending",
     "N/A",
     "CloneWithoutSource,,CloneWithoutSource",
     "!DataSourceNotReady+CloneWithoutSource"},
    {"... also if the claim is there and waits: that is no error",
     {OWN, .source = DC_DV_CLONE, .missing = "golden",
      POPULATION(Pending, "CloneSourceNotFound", "m", "m")},
     DC_DV_REST,
     "CloneScheduled",
     "N/A",
     "CloneWithoutSource,CloneSourceNotFound,CloneWithoutSource",
     "!CloneSourceNotFound+CloneWithoutSource"},
    {"what clients look for is written on a DataVolume before its source goes",
     {OWN, .claim.bound = true, .source_exists = true, .lacks_annotations = true},
     DC_DV_ANNOTATE,
     "Succeeded",
     "100.0%",
     "+Bound,Completed,+",
     "ImportSucceeded"},
    {"a wrong source may be corrected: it is tried again after a pause",
     {OWN, .failed_ms = 9999, POPULATION(Failed, "SourceNotFound", "404", "404")},
     DC_DV_PAUSE,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!SourceNotFound+Error"},
    {"... which is over",
     {OWN, .failed_ms = 10000, POPULATION(Failed, "AccessDenied", "403", "403")},
     DC_DV_RETRY,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!AccessDenied+Error"},
    {"... also while nothing was written",
     {OWN, POPULATION(Resolving, "SourceUnreachable", "no route", "no route")},
     DC_DV_REST,
     "ImportInProgress",
     "42.00%",
     "Pending,Error,",
     "!SourceUnreachable+Error"},
    {"... but not that of a clone",
     {OWN, .source = DC_DV_CLONE, .failed_ms = 10000,
      POPULATION(Failed, "Unsupported", "m", "m")},
     DC_DV_REST,
     "Failed",
     "N/A",
     "Pending,Error,",
     "!Unsupported+Error+CloneFailed"},
    {"an image that no node can pull",
     {OWN, POPULATION(Provisioning, "WorkerImageNotPulled", "m", "m")},
     DC_DV_REST,
     "ImportScheduled",
     "N/A",
     "Pending,ImagePullFailed,",
     "!WorkerImageNotPulled+ImagePullFailed"},
    {"a lost claim",
     {OWN, .claim.lost = true, POPULATION(Failed, "ClaimLost", "m", "m")},
     DC_DV_REST,
     "Failed",
     "N/A",
     "ClaimLost,Error,",
     "!ErrClaimLost"},
    {"a quota that is used up is tried again",
     {.source_exists = true, .refusal = {DC_DV_QUOTA, "exceeded quota"}},
     DC_DV_CREATE_CLAIM,
     "Pending",
     "N/A",
     "ErrExceededQuota,,ErrExceededQuota",
     "!ErrExceededQuota"},
    {"a claim that the API server refuses",
     {.source_exists = true, .refusal = {DC_DV_INVALID, "no such mode"}},
     DC_DV_CREATE_CLAIM,
     "Pending",
     "N/A",
     "ErrClaimNotValid,,",
     "!ErrClaimNotValid"},

    /* Unrelated PVCs. */
    {"somebody's claim is left alone",
     {.claim = {.owner = DC_DV_FOREIGN, .bound = true}},
     DC_DV_REST,
     "Pending",
     "N/A",
     "ErrResourceExists,,",
     "!ErrResourceExists"},
    {"one that may be taken over is",
     {.claim = {.owner = DC_DV_ADOPTABLE, .bound = true}},
     DC_DV_ADOPT_CLAIM,
     "Pending",
     "N/A",
     "+Bound,,",
     "-"},
    {"Bound is no success while the volume is not seen as filled",
     {.claim = {.owner = DC_DV_OWN, .bound = true, .unverified = true},
      .source_exists = true,
      .before = DC_DV_SCHEDULED},
     DC_DV_REST,
     "ImportScheduled",
     "N/A",
     "+Bound,,",
     "ImportScheduled"},
    {"... and a failure if it was not, whatever was said before",
     {.claim = {.owner = DC_DV_OWN, .bound = true, .unverified = true, .unfilled = true},
      .source_exists = true,
      .before = DC_DV_SUCCEEDED,
      POPULATION(Failed, "ClaimBoundElsewhere", "m", "m")},
     DC_DV_REST,
     "Failed",
     "N/A",
     "+Bound,Error,",
     "!ClaimBoundElsewhere+Error+ImportFailed"},
    {"a source in use is waited for: that is no error",
     {OWN, .source = DC_DV_CLONE, POPULATION(Pending, "CloneSourceInUse", "m", "m")},
     DC_DV_REST,
     "CloneScheduled",
     "N/A",
     "Pending,CloneSourceInUse,",
     "!CloneSourceInUse"},
    {"the wait for a consumer is shown also after another wait",
     {OWN, .source = DC_DV_CLONE, .before = DC_DV_SCHEDULED,
      POPULATION(Pending, "WaitForFirstConsumer", WAITS, "")},
     DC_DV_REST,
     "PendingPopulation",
     "N/A",
     "Pending,WaitForFirstConsumer,",
     "PendingPopulation"},
    {"modes are not guessed without a class",
     {.lacks_class = true},
     DC_DV_REST,
     "Pending",
     "N/A",
     "ErrClaimNotValid,,ErrClaimNotValid",
     "!ErrClaimNotValid"},
    {"the finalizer comes before a claim is adopted",
     {.claim = {.owner = DC_DV_ADOPTABLE, .bound = true}, .lacks_finalizer = true},
     DC_DV_ADD_FINALIZER,
     "Pending",
     "N/A",
     "+Bound,,",
     "-"},
    {"... and as soon as its own has a volume",
     {.claim = {.owner = DC_DV_OWN, .bound = true}, .lacks_finalizer = true},
     DC_DV_ADD_FINALIZER,
     "Succeeded",
     "100.0%",
     "+Bound,Completed,+",
     "ImportSucceeded"},
    {"a restored DataVolume creates nothing",
     {.pre_populated = true},
     DC_DV_REST,
     "Pending",
     "N/A",
     "NotFound,,",
     "-"},
    {"... and is done when the restored claim is bound",
     {.pre_populated = true,
      .claim = {.owner = DC_DV_FOREIGN, .bound = true, .provided = true}},
     DC_DV_REST,
     "Succeeded",
     "N/A",
     "+Bound,Completed,+",
     "ImportSucceeded"},
    {"... which may wait for the virtual machine",
     {.pre_populated = true, .claim = {.owner = DC_DV_OWN, .provided = true}},
     DC_DV_REST,
     "PendingPopulation",
     "N/A",
     "Pending,,",
     "PendingPopulation"},
};

static void fill_texts(struct dc_dv_observed *o)
{
    const char **texts[] = {&o->population.reason,     &o->population.message,
                            &o->population.progress,   &o->population.cause,
                            &o->population.last_error, &o->refusal.message,
                            &o->reference.message,     &o->member};

    o->name = "disk";
    for (size_t i = 0; i < DC_LEN(texts); i++)
        if (!*texts[i])
            *texts[i] = "";
}

static void each_state_gets_the_expected_phase_and_conditions(void **state)
{
    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct row *r = &rows[i];
        struct dc_dv_observed o = r->o;
        struct dc_dv_plan p;
        char conditions[256], event[128];

        fill_texts(&o);
        dc_dv_plan_next(&o, &p);
        (void)snprintf(conditions, sizeof conditions, "%s%s,%s%s,%s%s", p.bound.is ? "+" : "",
                       p.bound.reason, p.running.is ? "+" : "", p.running.reason,
                       p.ready.is ? "+" : "", p.ready.reason);
        (void)snprintf(event, sizeof event, "%s%s%s%s%s%s", p.event && p.warning ? "!" : "",
                       p.event ? p.event : "-", p.cdi_events[0] ? "+" : "",
                       p.cdi_events[0] ? p.cdi_events[0] : "", p.cdi_events[1] ? "+" : "",
                       p.cdi_events[1] ? p.cdi_events[1] : "");
        if (p.action != r->action || strcmp(dc_dv_phase(o.source, p.step), r->phase) != 0 ||
            strcmp(p.progress, r->progress) != 0 || strcmp(conditions, r->conditions) != 0 ||
            strcmp(event, r->event) != 0)
            fail_msg("%s: action %d, %s, %s, %s, %s", r->rule, (int)p.action,
                     dc_dv_phase(o.source, p.step), p.progress, conditions, event);
        assert_false(p.ready.is && p.running.is);
    }
}

static void retries_are_reported_as_restarts(void **state)
{
    struct dc_dv_observed o = {OWN, POPULATION(Filling, "Filling", "m", "")};
    struct dc_dv_plan p;

    (void)state;
    fill_texts(&o);
    dc_dv_plan_next(&o, &p);
    assert_int_equal(p.restarts, 0);
    o.population.attempt = 3;
    dc_dv_plan_next(&o, &p);
    assert_int_equal(p.restarts, 2);
}

static void every_phase_can_be_parsed_back_to_its_step(void **state)
{
    (void)state;
    for (unsigned source = DC_DV_IMPORT; source <= DC_DV_UPLOAD; source++)
        for (unsigned step = 0; step < DC_DV_STEPS; step++)
            assert_int_equal(
                dc_dv_step_of(dc_dv_phase((enum dc_dv_source)source, (enum dc_dv_step)step)),
                step);
    assert_int_equal(dc_dv_step_of("Paused"), DC_DV_PENDING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_state_gets_the_expected_phase_and_conditions),
        cmocka_unit_test(retries_are_reported_as_restarts),
        cmocka_unit_test(every_phase_can_be_parsed_back_to_its_step),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
