// SPDX-License-Identifier: Apache-2.0
/* test_restores_vm_revisions.c - the instance type of a virtual machine, from its snapshot to the restored machine. */
#include "lib/test.h"
#include "restores/objects.h"
#include "workloads/workload.h"

#define TYPE "instancetype.kubevirt.io/v1beta1"

/* `revision` is the VM's current instance type revision, or NULL. */
static json_t *make_machine(const char *revision)
{
    return json_pack("{s{ss ss} s{s{ss}} s{s{s{ss*}}}}", "metadata", "name", "vm1", "uid", "m",
                     "spec", "instancetype", "name", "small", "status", "instancetypeRef",
                     "controllerRevisionRef", "name", revision);
}

/* `api_version` is that of the object in the ControllerRevision "first". */
static json_t *take_snapshot(const json_t *machine, const char *api_version)
{
    dc_autojson json_t *found =
        json_pack("{s{s{ss} s{ss si}}}", "first", "metadata", "name", "first", "data",
                  "apiVersion", api_version, "cpus", 3);
    json_t *snapshot = json_pack("{s{ss} s{}}", "metadata", "uid", "s", "status");

    dc_workload_add_revisions(json_object_get(snapshot, "status"), machine, found);
    return snapshot;
}

static json_t *begin_restore(const json_t *snapshot, const json_t *taken, const json_t *target)
{
    json_t *restore = json_pack("{s{so}}", "status", "workload", json_deep_copy(taken));

    assert_true(dc_wr_add_revisions(json_object_get(restore, "status"), snapshot, target));
    return restore;
}

static const char *find_wanted(const json_t *restore)
{
    return dc_json_text_or_empty(restore, "status.workload.spec.instancetype.revisionName");
}

TEST(missing_controller_revisions_are_recreated)
{
    dc_autojson json_t *machine = make_machine("first"), *changed = make_machine("second");
    dc_autojson json_t *snapshot = take_snapshot(machine, TYPE);
    const json_t *const targets[] = {NULL, changed};

    assert_null(dc_json_at(snapshot, "status.sourceIndications"));
    for (size_t i = 0; i < 2; i++) {
        dc_autojson json_t *restore = begin_restore(snapshot, machine, targets[i]);
        dc_autojson json_t *made = dc_wr_build_revision(
            restore, json_array_get(dc_json_at(restore, "status.revisions"), 0));
        dc_autojson json_t *found = json_pack("{sO}", find_wanted(restore), made);
        dc_autojson json_t *patch = dc_wr_build_vm_owner_patch(machine, made);

        assert_string_equal(find_wanted(restore), "vm1-instancetype-s");
        assert_true(dc_json_text_is(made, "metadata.name", find_wanted(restore)));
        assert_int_equal(dc_json_int(made, "data.cpus"), 3);
        assert_int_equal(dc_wr_revisions_state(restore, NULL, machine),
                         DC_WR_REVISIONS_MISSING);
        assert_int_equal(dc_wr_revisions_state(restore, found, machine),
                         DC_WR_REVISIONS_UNOWNED);
        assert_int_equal(json_object_update_recursive(made, patch), 0);
        assert_int_equal(dc_wr_revisions_state(restore, found, machine), DC_WR_REVISIONS_DONE);
        assert_true(dc_json_put(made, "data", json_pack("{si}", "cpus", 64)));
        assert_int_equal(dc_wr_revisions_state(restore, found, machine),
                         DC_WR_REVISIONS_FOREIGN);
    }
}

TEST(revisions_that_the_vm_already_uses_are_kept)
{
    dc_autojson json_t *machine = make_machine("first");
    dc_autojson json_t *snapshot = take_snapshot(machine, TYPE);
    dc_autojson json_t *restore = begin_restore(snapshot, machine, machine);

    assert_string_equal(find_wanted(restore), "");
    assert_int_equal(dc_wr_revisions_state(restore, NULL, machine), DC_WR_REVISIONS_DONE);
}

/*
 * The revision is missing or belongs to another VM, so the restored VM must not reference it.
 */
TEST(a_missing_revision_is_reported_in_the_snapshot)
{
    static const char *const rows[][2] = {{"", TYPE}, {"gone", TYPE}, {"first", "apps/v1"}};

    for (size_t i = 0; i < 3; i++) {
        dc_autojson json_t *machine = make_machine(NULL);

        assert_true(dc_json_put(dc_json_at(machine, "spec.instancetype"), "revisionName",
                                json_string(rows[i][0])));
        dc_autojson json_t *snapshot = take_snapshot(machine, rows[i][1]);
        dc_autojson json_t *restore = begin_restore(snapshot, machine, NULL);

        assert_null(dc_json_at(snapshot, "status.revisions"));
        assert_non_null(dc_json_find(dc_json_at(snapshot, "status.sourceIndications"),
                                     "indication", "InstanceTypeNotIncluded"));
        assert_string_equal(find_wanted(restore), "");
    }
}
