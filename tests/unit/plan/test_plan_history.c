// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_history.c - volumes of which the agents know more than a restored etcd. */
#include "lib/test.h"
#include "plan_fixture.h"

#define HISTORY(what) o->volume.history = DC_HISTORY_##what
#define ASKING(ms)                     \
    HISTORY(PENDING);                  \
    o->volume.asked_ms = AT_MS - (ms); \
    o->volume.silent_agent = "node-1"
#define IN_DOUBT           \
    HISTORY(MAYBE_USED);   \
    o->volume.kept = true; \
    o->claim.accepted_volume = ""
#define NO_WITNESS       \
    HISTORY(MAYBE_USED); \
    o->volume.lacks_witnesses = true
#define GOING o->claim.deleting = true
#define SPARE                                        \
    o->temporary_pvc.route.supply = DC_SUPPLY_SPARE; \
    o->cache.spare_is_available = true
#define NOT_EMPTY                      \
    PRIVATE;                           \
    o->fill.reason = "VolumeNotEmpty"; \
    o->temporary_pvc.generation = 2

#define CASES(X)                                                                              \
    X(no_write_unasked, fill, REST, Filling, "Filling", ASKING(1999))                         \
    X(agent_silent, fill, REST, Filling, "AgentUnreachable", ASKING(2000))                    \
    X(no_step_unasked, bound, REST, Pending, "AgentUnreachable", ASKING(2000))                \
    X(no_deletion_unasked, failed, REST, Failed, "ClaimDeleted", ASKING(0); GOING)            \
    X(no_spare_unasked, populated, REST, Rebinding, "Rebinding", ASKING(0); SPARE)            \
    X(waits_anyway, fill, REST, Filling, "AgentLost", ASKING(9000);                           \
      o->agents.on_fill_node = false)                                                         \
    X(cancels_unasked, fill, CANCEL_FILL, Failed, "ClaimDeleted", ASKING(0); GOING)           \
    X(lets_go_unasked, fill, DROP_FINALIZER, Failed, "CleanupDelayed", ASKING(0); GOING;      \
      o->claim.deleting_ms = 1)                                                               \
    X(given, fill, RECORD_DONE, Rebinding, "VolumeRecovered", HISTORY(GIVEN_TO_CLAIM))        \
    X(given_and_edited, populated, REBIND, Rebinding, "Rebinding", HISTORY(GIVEN_TO_CLAIM);   \
      o->source.generation = 2)                                                               \
    X(given_unbound, pending, REST, Provisioning, "Provisioning", HISTORY(GIVEN_TO_CLAIM);    \
      o->source.generation = 2)                                                               \
    X(given_unnamed, pending, BIND_TEMPORARY_PVC, Provisioning, "Provisioning",               \
      HISTORY(GIVEN_TO_CLAIM);                                                                \
      o->temporary_pvc.awaits_volume_name = true)                                             \
    X(given_uninstalled, fill, RECORD_DONE, Rebinding, "VolumeRecovered",                     \
      HISTORY(GIVEN_TO_CLAIM);                                                                \
      o->releasing = true)                                                                    \
    X(given_keeps_policy, populated, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted",            \
      HISTORY(GIVEN_TO_CLAIM);                                                                \
      GOING; PRIVATE; o->volume.retain = true)                                                \
    X(own_spare, populated, REBIND, Rebinding, "Rebinding", HISTORY(GIVEN_TO_CLAIM); SPARE)   \
    X(used_spare, populated, DELETE_TEMPORARY_PVC, Pending, "VolumeKept",                     \
      HISTORY(GIVEN_TO_OTHER);                                                                \
      SPARE; o->volume.claim_uid = "spare")                                                   \
    X(of_another, populated, RECLAIM_RETAIN, Pending, "VolumeKept", HISTORY(GIVEN_TO_OTHER);  \
      PRIVATE)                                                                                \
    X(doubt_awaits_volume, pending, REST, Provisioning, "VolumeMayBeUsed",                    \
      HISTORY(MAYBE_USED);                                                                    \
      o->source.generation = 2)                                                               \
    X(doubt_retried_early, pending, REST, Provisioning, "VolumeMayBeUsed",                    \
      HISTORY(MAYBE_USED);                                                                    \
      o->claim.retry = "2")                                                                   \
    X(doubt_uninstalled_early, pending, REST, Provisioning, "VolumeMayBeUsed",                \
      HISTORY(MAYBE_USED);                                                                    \
      o->releasing = true)                                                                    \
    X(doubt_uninstalled, bound, RECLAIM_RETAIN, Pending, "Uninstalling", HISTORY(MAYBE_USED); \
      PRIVATE; o->releasing = true)                                                           \
    X(doubt_deleted_early, pending, RELEASE_TEMPORARY_PVC, Pending, "StartingOver",           \
      HISTORY(MAYBE_USED);                                                                    \
      o->temporary_pvc.deleting = true)                                                       \
    X(doubt_protects, fill, RECLAIM_RETAIN, Failed, "VolumeMayBeUsed", IN_DOUBT;              \
      o->volume.kept = false)                                                                 \
    X(doubt_stops_writer, fill, CANCEL_FILL, Failed, "VolumeMayBeUsed", IN_DOUBT)             \
    X(doubt_asks, bound, REST, Failed, "VolumeMayBeUsed", IN_DOUBT; o->source.generation = 2) \
    X(doubt_accepted, bound, RECORD_DONE, Rebinding, "VolumeRecovered", IN_DOUBT;             \
      o->claim.accepted_volume = "v-1")                                                       \
    X(doubt_retried, bound, DELETE_TEMPORARY_PVC, Pending, "VolumeKept", IN_DOUBT;            \
      o->claim.retry = "1")                                                                   \
    X(doubt_discarded, bound, RELEASE_TEMPORARY_PVC, Pending, "VolumeKept", IN_DOUBT;         \
      o->temporary_pvc.deleting = true)                                                       \
    X(doubt_complete, populated, REBIND, Rebinding, "Rebinding", IN_DOUBT)                    \
    X(doubt_deleted, bound, RECLAIM_RETAIN, Failed, "ClaimDeleted", HISTORY(MAYBE_USED);      \
      GOING; PRIVATE)                                                                         \
    X(no_witness_keeps, bound, RECLAIM_RETAIN, Pending, "VolumeKept", NO_WITNESS; PRIVATE)    \
    X(no_witness_provisions, pending, REST, Provisioning, "Provisioning", NO_WITNESS)         \
    X(no_witness_complete, populated, REBIND, Rebinding, "Rebinding", NO_WITNESS)             \
    X(files_without_witness, failed, RECLAIM_RETAIN, Pending, "VolumeNotEmpty", NOT_EMPTY;    \
      HISTORY(UNVERIFIED))

CASES(PLAN_CHANGE)

TEST(decisions_after_an_etcd_restore_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("history", cases, DC_LEN(cases));
}
