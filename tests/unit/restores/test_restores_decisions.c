// SPDX-License-Identifier: Apache-2.0
/* test_restores_decisions.c - when a restore replaces data, succeeds, fails and rolls back. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "restores/restores.h"

/* `facts` is a list of words, and `ending` is the end of the condition's message. */
struct row {
    const char *volumes, *facts, *decision, *ending;
};

/*
 * One letter describes a volume:
 *
 *   n  no copy yet     p  copy pending     w  copy waiting     e  copy failed    b  copy bound
 *   k  PV not retained c  copied           u  copy unbound     x  copy deleting  r  PV reserved
 *   o  old PVC going   a  new PVC unbound  d  done             l  new PV lost    f  foreign PVC
 *   F  foreign PVC, and no copy            X  pending copy deleting                  R  old PV reused
 *   P  paused, and not provisioned         W  paused and provisioned                 E  worker rejected
 *   G  copy failed, old PVC gone           g  copy failed, old PVC going    N  its node is cordoned
 *   t  copied, old PVC going               T  the same, and its PV is not retained
 *
 * A < before the letter puts the volume into an earlier group, and a > into a later one.
 */
static struct dc_wr_volume make_volume(char is, const char *name)
{
    return (struct dc_wr_volume){
        .name = name,
        .copy = {.exists = strchr("pwebkcuxXlfPWEGgNtT", is),
                 .deleting = strchr("xX", is),
                 .bound = strchr("bkcxlftT", is),
                 .problem = strchr("eEGg", is) ? "broken" : "",
                 .provisioned = strchr("wW", is),
                 .paused = strchr("PW", is),
                 .rejected = is == 'E',
                 .wait = strchr("wbuNW", is) ? "slow" : "",
                 .cordoned_node = is == 'N' ? "n" : ""},
        .claim = {.is = strchr("ad", is)   ? DC_WR_NEW_CLAIM
                        : strchr("fF", is) ? DC_WR_FOREIGN_CLAIM
                        : is == 'G'        ? DC_WR_NO_CLAIM
                                           : DC_WR_OLD,
                  .deleting = strchr("ogtT", is),
                  .endangers_data = is == 'T',
                  .bound = is != 'a'},
        .is_reused = is == 'R',
        .is_pv_recorded = !strchr("npwebFXPWEGgN", is),
        .volume = {.exists = is != 'l',
                   .kept = is != 'k',
                   .reserved = strchr("road", is),
                   .settled = is == 'd',
                   .disposable = is != 'd',
                   .handed_over = is == 'd'},
    };
}

static bool has_word(const char *words, const char *word)
{
    const size_t len = strlen(word);

    for (const char *at = words; (at = strstr(at, word)); at++)
        if ((at == words || at[-1] == ' ') && (at[len] == ' ' || !at[len]))
            return true;
    return false;
}

#define IS(word)   has_word(facts, word)
#define TEXT(word) (IS(word) ? word : "")

static struct dc_wr_memory make_memory(const char *facts)
{
    struct dc_wr_memory m = {.verdict = IS("passed")    ? DC_WR_PASSED
                                        : IS("denied")  ? DC_WR_DENIED
                                        : IS("invalid") ? DC_WR_INVALID
                                                        : DC_WR_UNTRIED,
                             .role = IS("no-role")       ? DC_WR_ROLE_MISSING
                                     : IS("awaits-role") ? DC_WR_ROLE_AWAITED
                                                         : DC_WR_ROLE_UNKNOWN,
                             .is_overdue = IS("overdue"),
                             .stops = IS("restarted") ? DC_WR_STOPS_MAX : 0};

    (void)snprintf(m.refusal, sizeof m.refusal, "%s",
                   IS("exceeded") ? "exceeded quota" : TEXT("error"));
    (void)snprintf(m.undo_refusal, sizeof m.undo_refusal, "%s", TEXT("undo-refused"));
    return m;
}

static struct dc_wr_observed make_facts(const char *facts)
{
    return (struct dc_wr_observed){
        .phase = dc_wr_parse_phase(IS("new")         ? dc_wr_phase_name(DC_WR_NEW)
                                   : IS("failed")    ? "Failed"
                                   : IS("succeeded") ? "Succeeded"
                                                     : dc_wr_phase_name(DC_WR_IN_PROGRESS)),
        .has_finalizer = !IS("no-finalizer"),
        .deleting = IS("deleting"),
        .namespace_deleting = IS("terminating"),
        .replacing = IS("replacing"),
        .is_move = IS("move"),
        .fenced = IS("fenced"),
        .group = IS("2/2") || IS("2/3"),
        .n_groups = IS("2/3")                ? 3
                    : IS("1/2") || IS("2/2") ? 2
                                             : 1,
        .lost_node = IS("lost-node") ? "n" : NULL,
        .not_preserved = IS("lossy") ? "lossy" : NULL,
        .conflict = {TEXT("rival"), IS("first"), IS("snapshot") ? "s" : NULL},
        .blocking_pod = TEXT("pod"),
        .unrelated_pod = TEXT("unrelated"),
        .workload = IS("absent")      ? DC_WR_MISSING
                    : IS("pvcs")      ? DC_WR_NO_WORKLOAD
                    : IS("going")     ? DC_WR_DELETING
                    : IS("foreign")   ? DC_WR_FOREIGN
                    : IS("different") ? DC_WR_DIFFERENT
                                      : DC_WR_RESTORED,
        .revisions = IS("no-revision")        ? DC_WR_REVISIONS_MISSING
                     : IS("foreign-revision") ? DC_WR_REVISIONS_FOREIGN
                     : IS("unowned-revision") ? DC_WR_REVISIONS_UNOWNED
                                              : DC_WR_REVISIONS_DONE,
        .vm = {IS("old-state"), IS("unowned-state"), IS("no-dv")},
        .lacks_empty_claim = IS("lacks-empty"),
        .drops_staged_template = IS("staged"),
        .warning = IS("warning") ? "warning" : NULL,
        .missing = TEXT("secret"),
        .not_restored = TEXT("extra"),
        .state = {.needs_stop = IS("runs") || IS("scaled"),
                  .runs = IS("runs") || IS("others-run"),
                  .needs_start = IS("ran"),
                  .deletes_claims = IS("scale-deletes"),
                  .deletes_claims_again = IS("scale-deletes-again")},
        .checks = {.result = IS("refused")  ? DC_STOP_REFUSE
                             : IS("waits")  ? DC_STOP_WAIT
                             : IS("queued") ? DC_STOP_QUEUE
                                            : DC_STOP_PROCEED,
                   .reason = "Checked",
                   .message = "cause"},
        .objection = {.reason = IS("objection") ? "MixedAges" : NULL, .message = "cause"},
        .limit_problem = {IS("over-limit") ? 'x' : '\0'},
        .may_stop = !IS("may-not-stop"),
        .stopped = IS("stopped"),
        .undo = {.phase = IS("taking")    ? DC_WR_UNDO_TAKING
                          : IS("taken")   ? DC_WR_UNDO_READY
                          : IS("skipped") ? DC_WR_UNDO_SKIPPED
                                          : DC_WR_UNDO_NONE,
                 .wanted = IS("undo"),
                 .required = IS("required"),
                 .exists = IS("exists"),
                 .deleting = IS("undo-going"),
                 .outdated = IS("outdated"),
                 .ready = IS("ready"),
                 .lists_unmoved_claim = IS("lists-unmoved"),
                 .name = "u",
                 .problem = TEXT("problem")},
        .reason = IS("lost") ? DC_WR_VOLUME_LOST : "Same",
        .message = "same",
    };
}

static bool check_row(const struct row *row)
{
    static const char *const actions[] = {
        [DC_WR_NO_ACTION] = "",
        [DC_WR_BEGIN] = " begin",
        [DC_WR_STEP] = " step",
        [DC_WR_ADD_FINALIZER] = " hold",
        [DC_WR_DRY_RUN] = " try",
        [DC_WR_STOP] = " stop",
        [DC_WR_TAKE_UNDO] = " take",
        [DC_WR_DROP_UNDO] = " drop",
        [DC_WR_CREATE_REVISIONS] = " revisions",
        [DC_WR_LABEL_STATE] = " unlabel",
        [DC_WR_CREATE_DATA_VOLUMES] = " dv",
        [DC_WR_CREATE_WORKLOAD] = " create",
        [DC_WR_UPDATE_WORKLOAD] = " update",
        [DC_WR_START] = " start",
        [DC_WR_OWN_REVISIONS] = " own-revisions",
        [DC_WR_OWN_STATE] = " own-state",
        [DC_WR_CREATE_EMPTY_CLAIM] = " create-empty",
        [DC_WR_DISCARD] = " discard",
        [DC_WR_REMOVE_FINALIZER] = " release",
    };
    static const char *const phases[] = {" new", " resumes", " SUCCEEDS", " FAILS"};
    static const char *const undos[] = {" no-undo", " taking", " ready", " skipped"};
    static const char *const names[] = {"A", "B", "C", "D"};
    const struct dc_wr_memory memory = make_memory(row->facts);
    struct dc_wr_observed o = make_facts(row->facts);
    struct dc_wr_volume volumes[DC_LEN(names)];
    struct dc_wr_plan p;
    char got[200];

    o.memory = &memory;
    o.volumes = volumes;
    for (const char *at = row->volumes; *at; at++, o.n_volumes++) {
        const enum dc_group_turn turn = *at == '<'   ? DC_GROUP_DONE
                                        : *at == '>' ? DC_GROUP_LATER
                                                     : DC_GROUP_CURRENT;

        at += turn != DC_GROUP_CURRENT;
        volumes[o.n_volumes] = make_volume(*at, names[o.n_volumes]);
        volumes[o.n_volumes].turn = turn;
    }
    /* A loop that reads beyond the last volume finds one that changes its result. */
    volumes[o.n_volumes] = (struct dc_wr_volume){
        .name = "",
        .claim = {.is = has_word(row->facts, "lost") ? DC_WR_FOREIGN_CLAIM : DC_WR_OLD,
                  .deleting = true},
        .copy = {.exists = true,
                 .bound = row->volumes[0] == 'n',
                 .problem = "end",
                 .wait = "end",
                 .cordoned_node = ""}};
    dc_wr_plan_next(&o, &p);
    (void)snprintf(got, sizeof got, "%s%s%s%s%s%s%s%s%s%s", p.reason,
                   p.phase == o.phase ? "" : phases[p.phase],
                   p.replacing == o.replacing ? ""
                   : p.replacing              ? " REPLACES"
                                              : " ends",
                   p.advances_group ? " ADVANCES" : "", actions[p.action],
                   p.stopped ? " stopped" : "", p.undo == o.undo.phase ? "" : undos[p.undo],
                   p.polls ? " polls" : "", p.fenced ? " fenced" : "",
                   p.queued ? " queued" : "");
    /* A ^ in the expected ending marks the start of the message. */
    dc_autofree char *message = dc_asprintf("^%s", p.message);

    if (strcmp(got, row->decision) == 0 && dc_ends_with(message, row->ending))
        return true;
    print_error("%s, %s: %s: %s\n", row->volumes, row->facts, got, p.message);
    return false;
}

static void check_rows(const struct row *rows, size_t n)
{
    bool passed = true;

    for (size_t i = 0; i < n; i++)
        passed &= check_row(&rows[i]);
    assert_true(passed);
}

#define NOT_MOVED                                                                              \
    ". The workload and its PVCs are unchanged. Do not delete them; repeat the move when the " \
    "problem is solved"
#define UNCHANGED                                                                              \
    ". The workload and its PVCs are unchanged; create the restore again when the problem is " \
    "solved"
#define PARTLY_MOVED                                                                     \
    ". Some PVCs are moved, and the others are unchanged. To move the rest, repeat the " \
    "command, or delete this WorkloadRestore and create it again"
#define CANCEL "; to cancel, delete this restore"

TEST(copying_begins_after_a_dry_run)
{
    static const struct row rows[] = {
        {"n", "new", "Same begin", "^same"},
        {"n", "new deleting", "Same", "^same"},
        {"n", "no-finalizer error", "Same hold", "^same"},
        {"n", "", "Copying try polls", "^0 of 1 volumes are copied"},
        {"n", "error", "Copying try polls", "copied; error"},
        {"n", "denied error", "Copying try polls", "until this is solved: error"},
        {"nn", "denied exceeded", "Copying try polls",
         "at a time with --pvc (spec.claimNames)"},
        {"nn", "denied error", "Copying try polls", "solved: error"},
        {"n", "denied exceeded", "Copying try polls", "exceeded quota"},
        {"cc", "denied exceeded", "Copying try", "exceeded quota"},
        {"nn", "move exceeded", "Copying try polls", "exceeded quota"},
        {"n", "passed extra", "Copying step polls", "left unchanged: extra"},
        {"n", "no-revision", "Copying revisions", "copied"},
        {"pk", "", "Copying step polls", "^1 of 2 volumes are copied"},
        {"p", "error", "Copying polls", "copied"},
        {"cb", "", "Copying polls", "^2 of 2 volumes are copied"},
        {"uw", "", "Copying polls", "^1 of 2 volumes are copied; copying B: slow" CANCEL},
        {"ww", "", "Copying polls", "copied; copying A: slow" CANCEL},
        {"Nw", "", "Copying polls",
         "copied; the new volume of A is on node n, which is cordoned. Uncordon the node, or "
         "delete this restore and move the workload to another node first"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_permanent_problem_fails_before_anything_is_replaced)
{
    static const struct row rows[] = {
        {"ce", "passed", "CopyFailed FAILS", "B cannot be restored: broken" UNCHANGED},
        {"l", "passed", "CopyFailed FAILS", "was deleted" UNCHANGED},
        {"x", "passed", "CopyFailed FAILS", "solved"},
        {"r", "passed", "CopyFailed FAILS", "solved"},
        {"F", "passed", "ClaimExists FAILS", "solved"},
        {"c", "passed foreign", "TargetExists FAILS", "solved"},
        {"n", "objection", "MixedAges FAILS", "solved"},
        {"n", "move objection", "MixedAges FAILS", "^cause"},
        {"n", "over-limit", "KeptVolumesLimit FAILS", "solved"},
        {"c", "passed foreign-revision", "Refused FAILS", "solved"},
        {"n", "denied no-role error", "PermissionDenied FAILS",
         "^" DC_WR_NOTHING_CHANGED "error"},
        {"r", "replacing no-role", "Replacing step polls", "bound to the PVCs"},
        {"c", "invalid", "Refused FAILS", "solved"},
        {"c", "stopped pod overdue", "SourceInUse FAILS stopped", UNCHANGED},
        {"c", "passed runs restarted", "TargetRestarted FAILS", "solved"},
        {"c", "passed terminating", "NamespaceDeleted FAILS", "deleted"},
        {"c", "passed rival first", "RestoreInProgress FAILS", "complete"},
        {"c", "passed snapshot", "Copying", "s has copied the volumes"},
        {"r", "replacing snapshot", "Replacing step polls", "bound to the PVCs"},
        {"c", "passed rival", "Copying polls", "status"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(replacing_needs_a_dry_run_and_unused_pvcs)
{
    static const struct row rows[] = {
        {"c", "", "Copying try", "allowed"},
        {"c", "stopped", "Stopping try stopped", "allowed"},
        {"c", "passed", "Replacing REPLACES", "bound to the PVCs"},
        {"R", "passed", "Replacing REPLACES", "bound to the PVCs"},
        {"", "passed", "Replacing REPLACES", "bound to the PVCs"},
        {"c", "passed restarted", "Replacing REPLACES", "bound to the PVCs"},
        {"c", "passed going", "TargetDeleting polls", "finalizers"},
        {"c", "runs undo exists", "Copying try", "allowed"},
        {"c", "runs passed", "Stopping fenced", "stopped"},
        {"c", "runs stopped", "Stopping stopped fenced", "stopped"},
        {"c", "runs stopped fenced", "Stopping stop stopped fenced", "stopped"},
        {"c", "runs may-not-stop", "TargetRuns FAILS", "(--stop)" UNCHANGED},
        {"c", "passed may-not-stop", "Replacing REPLACES", "bound to the PVCs"},
        {"c", "pod", "InUse polls", "delete it" CANCEL},
        {"c", "fenced pod unrelated", "InUse polls", "its workload" CANCEL},
        {"c", "passed runs pod unrelated", "InUse polls", "its workload" CANCEL},
        {"c", "stopped fenced runs pod unrelated", "Stopping stop stopped fenced", "stopped"},
        {"c", "passed pod scale-deletes", "InUse polls", "delete it" CANCEL},
        {"c", "passed fenced pod scale-deletes-again", "Stopping stop stopped fenced",
         "stopped"},
        {"c", "passed scale-deletes-again", "Replacing REPLACES", "bound to the PVCs"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(replacing_needs_the_undo_snapshot)
{
    static const struct row rows[] = {
        {"c", "passed undo required", "Snapshotting take taking", "undone"},
        {"c", "passed undo taking exists", "Snapshotting take", "undone"},
        {"c", "passed undo taking exists outdated", "Snapshotting drop", "undone"},
        {"c", "passed undo taking exists outdated undo-going", "Snapshotting polls", "undone"},
        {"c", "undo taking exists ready", "Snapshotting try", "allowed"},
        {"c", "passed undo taking exists ready", "Replacing REPLACES ready",
         "bound to the PVCs"},
        {"c", "passed taking", "Replacing REPLACES no-undo", "bound to the PVCs"},
        {"c", "passed undo taking ready problem", "Snapshotting skipped", "undone"},
        {"c", "passed undo taking ready problem required", "UndoFailed FAILS", "solved"},
        {"c", "passed undo skipped exists", "Snapshotting drop",
         "^WorkloadSnapshot u is being deleted"},
        {"c", "passed undo skipped exists undo-going", "Replacing REPLACES",
         "bound to the PVCs"},
        {"c", "passed undo skipped exists undo-refused", "Replacing REPLACES",
         "bound to the PVCs"},
        {"c", "passed undo taking exists ready scaled fenced", "Stopping stop stopped fenced",
         "stopped"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(an_old_pvc_is_not_deleted_while_it_is_used)
{
    static const struct row rows[] = {
        {"c", "replacing pod", "Replacing step polls", "bound to the PVCs"},
        {"r", "replacing", "Replacing step polls", "bound to the PVCs"},
        {"r", "replacing deleting no-finalizer rival", "Replacing step polls",
         "bound to the PVCs"},
        {"r", "replacing rival first", "Replacing polls", "status"},
        {"r", "replacing runs may-not-stop", "TargetRuns polls", "to stop it"},
        {"r", "replacing runs may-not-stop scale-deletes", "TargetRuns polls", "its PVCs"},
        {"r", "replacing pod", "InUse polls", "delete it"},
        {"r", "replacing pod unrelated", "InUse polls", "its workload"},
        {"r", "replacing runs restarted", "TargetRestarted polls", "minute"},
        {"xr", "replacing", "Replacing step polls", "bound to the PVCs"},
        {"dx", "replacing", "Replacing polls",
         "B: waiting for Kubernetes to delete the temporary PVC"},
        {"o", "replacing", "Replacing polls",
         "A: waiting for Kubernetes to delete the old PVC"},
        {"f", "replacing", "ClaimExists polls", "let the restore continue"},
        {"f", "replacing runs fenced", "Stopping stop stopped fenced", "stopped"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(success_needs_every_volume_and_the_workload)
{
    static const struct row rows[] = {
        {"dd", "replacing stopped", "Complete SUCCEEDS", "^the workload is restored"},
        {"d", "replacing pvcs", "Complete SUCCEEDS", "^the volumes are restored"},
        {"d", "replacing deleting denied ran", "Complete SUCCEEDS", "restored"},
        {"d", "replacing staged", "Complete SUCCEEDS", "when you want it"},
        {"d", "replacing warning", "Complete SUCCEEDS", "but warning"},
        {"d", "replacing extra", "Complete SUCCEEDS", "unchanged: extra"},
        {"d", "replacing secret", "Complete SUCCEEDS", "secret; create them"},
        {"d", "replacing skipped problem", "Complete SUCCEEDS", "old PVs: problem"},
        {"d", "replacing lossy", "Complete SUCCEEDS", "because lossy"},
        {"da", "replacing runs", "Replacing polls", "events"},
        {"al", "replacing", "Replacing polls", "events"},
        {"d", "replacing going", "TargetDeleting polls", "finalizers"},
        {"d", "replacing foreign", "TargetExists FAILS", "left unchanged"},
        {"d", "replacing old-state", "Definition unlabel", "workload"},
        {"d", "replacing no-revision", "Definition revisions", "workload"},
        {"d", "replacing no-dv", "Definition dv", "workload"},
        {"d", "replacing absent deleting", "Definition create", "workload"},
        {"d", "replacing different denied", "Definition update", "workload"},
        {"d", "replacing different denied deleting error", "Refused FAILS", "error"},
        {"d", "replacing different invalid deleting error", "Refused FAILS", "error"},
        {"d", "replacing stopped ran", "Definition start stopped", "workload"},
        {"d", "replacing stopped unowned-revision", "Definition own-revisions", "workload"},
        {"d", "replacing unowned-state", "Definition own-state", "workload"},
        {"d", "replacing lacks-empty", "Definition create-empty", "no volume"},
        {"d", "replacing stopped ran lacks-empty", "Definition start stopped", "workload"},
        {"d", "succeeded", "Same release", "same"},
        {"d", "succeeded no-finalizer", "Same", "same"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_move_is_fenced_from_its_stop_until_the_swap_ends)
{
    static const struct row rows[] = {
        {"n", "move runs", "Copying try polls", "copied"},
        {"n", "move runs passed", "Copying step polls", "copied"},
        {"pw", "move runs", "Copying polls", CANCEL},
        {"ww", "move runs", "Copying polls fenced", CANCEL},
        {"ww", "move runs fenced", "Stopping stop stopped polls fenced", "stopped"},
        {"ww", "runs", "Copying polls", CANCEL},
        {"w", "move fenced stopped pod unrelated", "InUse stopped polls fenced", CANCEL},
        {"w", "move fenced pod unrelated", "SourceInUse FAILS fenced", NOT_MOVED},
        {"c", "move passed lost-node", "NodeNotReady FAILS", NOT_MOVED},
        {"w", "move stopped pod overdue", "SourceInUse FAILS stopped", NOT_MOVED},
        {"w", "move overdue may-not-stop", "Copying polls fenced", CANCEL},
        {"w", "move runs may-not-stop", "TargetRuns FAILS", NOT_MOVED},
        {"e", "move", "CopyFailed FAILS", "cannot be moved: broken" NOT_MOVED},
        {"G", "move", "CopyFailed FAILS", "broken. PVC A was deleted, but not by the move"},
        {"cg", "move", "CopyFailed FAILS", "broken. PVC B was deleted, but not by the move"},
        {"G", "", "CopyFailed FAILS", "broken" UNCHANGED},
        {"n", "move denied", "Refused FAILS", NOT_MOVED},
        {"n", "move denied awaits-role", "Copying try polls", "copied"},
        {"da", "move fenced replacing", "Replacing polls fenced", "events"},
        {"d", "move fenced replacing", "Complete SUCCEEDS", "moved"},
        {"p", "move fenced failed", "Same discard", "same"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(nothing_stops_or_is_replaced_until_the_checks_pass)
{
    static const struct row rows[] = {
        {"c", "passed runs refused", "Checked FAILS", "^cause" UNCHANGED},
        {"c", "passed runs waits", "InUse polls", "^cause"},
        {"c", "passed runs fenced", "Stopping stop stopped fenced", "stopped"},
        {"c", "passed runs fenced waits", "InUse polls", "^cause"},
        {"c", "runs fenced", "Copying try", "allowed"},
        {"c", "stopped fenced runs waits", "Stopping stop stopped fenced", "stopped"},
        {"c", "passed stopped fenced waits", "InUse stopped polls fenced", "^cause"},
        {"c", "stopped waits overdue", "SourceInUse FAILS stopped", "cause" UNCHANGED},
        {"c", "stopped denied error", "Refused FAILS stopped", "error" UNCHANGED},
        {"w", "runs refused", "Copying polls", CANCEL},
        {"n", "move runs refused", "Checked FAILS polls", "^cause" NOT_MOVED},
        {"E", "move runs", "Refused FAILS", "broken" NOT_MOVED},
        {"P", "move runs queued", "Copying polls", "copied"},
        {"W", "move runs queued", "Copying polls queued", "^cause"},
        {"W", "move runs waits pod unrelated", "InUse polls", "^cause"},
        {"P", "move runs fenced waits", "InUse polls", "^cause"},
        {"W", "move runs fenced", "Stopping stop stopped polls fenced", "stopped"},
        {"W", "move stopped fenced", "Stopping step stopped polls fenced", "stopped"},
        {"Wp", "move stopped fenced waits", "Stopping step stopped polls fenced", "stopped"},
        {"c", "move fenced waits", "InUse polls fenced", "^cause"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_move_takes_one_group_at_a_time)
{
    static const struct row rows[] = {
        {"n>n", "move 1/2 passed", "Copying step polls",
         "^group 1 of 2 (PVC A): 0 of 2 volumes are copied"},
        {"n>n", "move 1/2 no-finalizer", "Same hold", "^same"},
        {"W>P", "move 1/2 runs", "Copying polls", CANCEL},
        {">Ww", "move 1/2 stopped fenced", "Copying stopped polls fenced",
         "^group 1 of 2 (PVC B): 0 of 2 volumes are copied; copying B: slow" CANCEL},
        {"p>u", "move 1/2 stopped fenced", "Copying stopped polls fenced", "copied"},
        {"P>N", "move 1/2 runs", "Copying polls", "another node first"},
        {"c>W", "move 1/2 passed stopped fenced others-run",
         "Replacing REPLACES stopped fenced", "PVCs"},
        {"d>W", "move 1/2 replacing stopped fenced ran", "Replacing start stopped", "start"},
        {"d>W", "move 1/2 replacing stopped ran denied error", "Replacing start stopped",
         "^group 1 of 2 (PVC A): the PVCs are moved, and their pods may start. The restore "
         "waits until this is solved: error"},
        {"d>W", "move 1/2 replacing stopped fenced", "Replacing", "start"},
        {"d>W", "move 1/2 replacing stopped", "Replacing ends ADVANCES", "start"},
        {"d>W", "move 1/2 replacing stopped deleting", "Replacing ends ADVANCES", "start"},
        {"a>W", "move 1/2 replacing stopped fenced", "Replacing stopped polls fenced",
         "events"},
        {"<dd>W", "move 2/3 replacing", "Replacing ends ADVANCES", "start"},
        {"<dWW", "move 2/2 runs waits", "InUse polls", "^group 2 of 2 (PVC B): cause"},
        {"<dW", "move 2/2 runs", "Copying polls fenced", CANCEL},
        {"<dW>p", "move 2/3 runs fenced waits", "InUse polls", "cause"},
        {"<dc", "move 2/2 passed undo taken exists", "Snapshotting take taking", "undone"},
        {"<dd", "move 2/2 replacing", "Complete SUCCEEDS", "^the volumes are moved"},
        /* What happens to a PVC after its move does not concern the other groups. */
        {"<FW", "move 2/2 runs", "Copying polls fenced", CANCEL},
        {"<ld", "move 2/2 replacing", "Complete SUCCEEDS", "moved"},
        {"<GW", "move 2/2 runs refused", "Checked FAILS polls", "^cause" PARTLY_MOVED},
        {"<dW", "move 2/2 runs undo required problem", "UndoFailed FAILS",
         "problem" PARTLY_MOVED},
        {"<dW", "move 2/2 runs required problem", "Copying polls fenced", CANCEL},
        {"<dW", "move 2/2 denied no-role error", "PermissionDenied FAILS",
         "^only some PVCs are moved; repeat the move when this is solved: error"},
        {"W>e", "move 1/2 runs", "CopyFailed FAILS", NOT_MOVED},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_refused_eviction_ends_the_stop_or_the_move)
{
    static const struct row rows[] = {
        {"W", "move runs stopped fenced waits", "InUse stopped polls", "^cause"},
        {"W", "move runs stopped waits ran", "Copying start stopped polls", CANCEL},
        {"W", "move runs stopped", "Copying polls", CANCEL},
        {"k", "stopped ran", "Copying step stopped polls", "copied"},
        {"W", "move runs stopped fenced error", "Stopping stop stopped polls fenced", "error"},
        {"W", "move runs stopped fenced pod error overdue", "Refused FAILS stopped fenced",
         "error" NOT_MOVED},
        {"c", "runs stopped fenced refused", "Checked FAILS stopped fenced", UNCHANGED},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_terminating_pvc_keeps_its_pods_until_its_pv_is_retained)
{
    static const struct row rows[] = {
        {"cT", "runs pod undo", "Snapshotting take taking", "undone"},
        {"T", "runs pod stopped fenced undo", "Snapshotting take stopped taking fenced",
         "undone"},
        {"T", "runs pod fenced", "Copying try", "allowed"},
        {"T", "runs pod passed", "Stopping fenced", "stopped"},
        {"T", "runs pod passed fenced", "Replacing REPLACES fenced", "PVCs"},
        {"T", "runs pod passed fenced refused", "Checked FAILS fenced", UNCHANGED},
        {"T", "pod unrelated waits passed", "Replacing REPLACES", "PVCs"},
        {"T", "move pod passed stopped fenced", "InUse stopped polls fenced", CANCEL},
        {"rT", "replacing runs pod fenced", "Replacing step polls fenced", "PVCs"},
        {"t", "replacing runs pod fenced", "Stopping stop stopped fenced", "stopped"},
        {"t", "replacing runs pod fenced waits", "InUse polls fenced", "^cause"},
        {"t", "replacing runs pod fenced refused", "InUse polls fenced", "^cause"},
        {"t", "replacing runs pod fenced stopped", "Replacing step stopped polls fenced",
         "PVCs"},
        {"o", "replacing runs pod fenced stopped waits", "Stopping stop stopped fenced",
         "stopped"},
        {"o", "replacing pod waits", "InUse polls", "delete it"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(no_pod_starts_on_a_partial_result)
{
    static const struct row rows[] = {
        {"d", "replacing stopped fenced different", "Definition update stopped fenced",
         "workload"},
        {"d", "replacing stopped fenced different denied", "Definition update stopped",
         "workload"},
        {"d", "replacing stopped fenced ran", "Definition start stopped", "workload"},
        {"dl", "replacing fenced", "VolumeLost FAILS fenced", "then start the workload"},
        {"dl", "replacing fenced runs", "VolumeLost FAILS fenced", "start as they are"},
        {"dl", "replacing fenced runs failed lost stopped ran",
         "VolumeLost start stopped polls fenced", "same"},
        {"d", "replacing fenced runs failed lost", "VolumeLost polls fenced", "same"},
        {"<Fd", "replacing fenced runs failed lost 2/2", "VolumeLost polls fenced", "same"},
        {"Fd", "replacing fenced runs failed lost", "VolumeLost release", "same"},
        {"d", "replacing fenced failed lost", "VolumeLost release", "same"},
        {"d", "replacing fenced runs failed lost deleting", "VolumeLost release", "same"},
        {"d", "replacing fenced runs failed lost terminating", "VolumeLost release", "same"},
        {"d", "replacing runs failed lost", "VolumeLost release", "same"},
        {"d", "replacing fenced runs failed", "Same release", "same"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(a_long_message_is_truncated)
{
    struct dc_wr_plan plans[2]; /* An overflow lands in the second. */
    dc_autofree char *names = dc_asprintf("%*s", (int)sizeof plans->message, "a");
    struct dc_wr_observed o = make_facts("replacing");

    o.memory = &(struct dc_wr_memory){0};
    o.not_restored = names;
    dc_wr_plan_next(&o, plans);
    assert_int_equal(strlen(plans->message), sizeof plans->message - 1);
}

TEST(a_rollback_keeps_the_undo_snapshot_once_data_was_replaced)
{
    static const struct row rows[] = {
        {"c", "failed taking exists", "Same drop", "same"},
        {"d", "failed taking exists replacing", "Same release", "same"},
        {"c", "failed stopped ran different", "Same start stopped", "same"},
        {"c", "failed stopped ran taking exists terminating", "Same step no-undo", "same"},
        {"p", "failed denied", "Same discard", "same"},
        {"p", "deleting", "Same discard", "same"},
        {"p", "deleting denied", "Same release", "same"},
        {"p", "failed terminating", "Same release", "same"},
        {"X", "failed no-finalizer", "Same", "same"},
        {"<dp", "2/2 failed taken exists", "Same discard", "same"},
        {"<dp", "2/2 failed", "Same discard", "same"},
        {"<dc", "2/2 deleting taking exists lists-unmoved", "Same take ready", "same"},
        {"<dc", "2/2 failed taken exists lists-unmoved undo-refused", "Same step", "same"},
        {"<dc", "2/2 failed taken exists lists-unmoved terminating", "Same step", "same"},
    };

    check_rows(rows, DC_LEN(rows));
}
