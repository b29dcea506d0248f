// SPDX-License-Identifier: Apache-2.0
/* test_restores_observe.c - from the objects of a namespace to what a restore has to do next, and the objects for that. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "restores/objects.h"
#include "restores/restores.h"

#define RESTORE(noted, more)                                                                  \
    "{\"metadata\":{\"name\":\"r\",\"namespace\":\"n\",\"uid\":\"u\"},\"status\":{\"phase\":" \
    "\"InProgress\"" more ",\"volumes\":[{\"claimName\":\"a\",\"copyName\":\"copy\","         \
    "\"volumeSnapshotName\":\"vs\",\"restoreSize\":\"2Gi\"" noted ",\"claim\":{\"metadata\":" \
    "{\"labels\":{\"app\":\"db\"}},\"spec\":{\"resources\":{\"requests\":{\"storage\":"       \
    "\"1Gi\"}}}}}]}}"
#define NOTED ",\"volumeName\":\"pv\",\"reclaimPolicy\":\"Delete\""
#define CLAIM(name, phase, volume)                                                             \
    "{\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"labels\":{\"" DC_WR_LABEL_UID \
    "\":\"u\"}"                                                                                \
    "},\"spec\":{\"dataSourceRef\":{\"kind\":\"Clone\"},\"volumeName\":\"" volume              \
    "\"},\"status\":{\"phase\":\"" phase "\"}}"
#define PV(policy, claim)                                                                      \
    "{\"pv\":{\"metadata\":{\"name\":\"pv\",\"uid\":\"p\"},\"spec\":{"                         \
    "\"persistentVolumeReclaimPolicy\":"                                                       \
    "\"" policy "\",\"claimRef\":{\"namespace\":\"n\",\"name\":\"" claim "\",\"uid\":\"" claim \
    "\"}}}}"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

TEST(each_state_of_the_objects_leads_to_the_next_step)
{
    static const struct {
        const char *name;
        const char *noted, *more, *claims, *volumes;
        enum dc_wr_step step;
    } rows[] = {
        {"no copy", "", "", CLAIM("a", "Bound", "x"), "{}", DC_WR_COPY},
        {"the copy is pending", "", "",
         CLAIM("a", "Bound", "x") "," CLAIM("copy", "Pending", ""), "{}", DC_WR_WAIT_FOR_COPY},
        {"the copy is bound", "", "", CLAIM("copy", "Bound", "pv"), PV("Delete", "copy"),
         DC_WR_RECORD_PV},
        {"the PV is recorded", NOTED, "", CLAIM("copy", "Bound", "pv"), PV("Delete", "copy"),
         DC_WR_RETAIN_NEW_PV},
        {"the PV is retained", NOTED, "", CLAIM("copy", "Bound", "pv"), PV("Retain", "copy"),
         DC_WR_COMPLETE},
#define GOES ",\"replacing\":true"
        {"replacing begins", NOTED, GOES,
         CLAIM("a", "Bound", "x") "," CLAIM("copy", "Bound", "pv"), PV("Retain", "copy"),
         DC_WR_DELETE_COPY},
        {"the copy is gone", NOTED, GOES, CLAIM("a", "Bound", "x"), PV("Retain", "copy"),
         DC_WR_RESERVE},
        /* An unbound PVC would be bound to the reserved PV, and then be deleted. */
        {"the old PVC is unbound", NOTED, GOES,
         CLAIM("a", "Pending", "") "," CLAIM("copy", "Bound", "pv"), PV("Retain", "copy"),
         DC_WR_DELETE_OLD},
        {"the old PVC is gone", NOTED, GOES, CLAIM("copy", "Bound", "pv"), PV("Retain", "copy"),
         DC_WR_DELETE_COPY},
        {"the old PVC and the copy are gone", NOTED, GOES, CLAIM("z", "Bound", "z"),
         PV("Retain", "copy"), DC_WR_RESERVE},
        {"the PV is reserved", NOTED, GOES, CLAIM("z", "Bound", "z"), PV("Retain", "a"),
         DC_WR_CREATE},
        {"the new PVC is pending", NOTED, GOES, CLAIM("a", "Pending", "pv"), PV("Retain", "a"),
         DC_WR_WAIT_FOR_CLAIM},
        {"the new PVC is bound", NOTED, GOES, CLAIM("a", "Bound", "pv"), PV("Retain", "a"),
         DC_WR_RESET_POLICY},
        {"the reclaim policy is reset", NOTED, GOES, CLAIM("a", "Bound", "pv"),
         PV("Delete", "a"), DC_WR_DONE},
        /* In the status of an earlier release, every PVC with another volume is the old one. */
        {"a PVC with another volume", NOTED, GOES, CLAIM("a", "Bound", "y"), PV("Retain", "a"),
         DC_WR_DELETE_OLD},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *claims_text = dc_asprintf("[%s]", rows[i].claims);
        dc_autofree char *restore_text =
            dc_asprintf(RESTORE("%s", "%s"), rows[i].more, rows[i].noted);
        dc_autojson json_t *restore = parse(restore_text);
        DC_AUTO(dc_wr_related_done)
        struct dc_wr_related related = {.clones = parse("[{\"metadata\":{\"name\":\"copy\"}}]"),
                                        .claims = parse(claims_text),
                                        .volumes = parse(rows[i].volumes)};
        const struct dc_wr_memory memory = {0};
        DC_AUTO(dc_wr_observation_done) struct dc_wr_observation s;

        print_message("%s\n", rows[i].name);
        dc_wr_observe(restore, &related, &memory, &s);
        assert_int_equal(s.observed.n_volumes, 1);
        assert_int_equal(dc_wr_next_step(&s.observed, 0), rows[i].step);
    }
}

TEST(the_temporary_pvc_final_pvc_and_clone_are_built)
{
    dc_autojson json_t *restore = parse(RESTORE(NOTED, ""));
    const json_t *volume = json_array_get(dc_json_at(restore, "status.volumes"), 0);
    dc_autojson json_t *copy = dc_wr_build_temporary_pvc(restore, volume);
    dc_autojson json_t *claim = dc_wr_build_final_pvc(restore, volume);
    dc_autojson json_t *clone = dc_wr_build_source(restore, volume, NULL);

    /*
     * A copy is owned by the restore. A restored PVC must not be, or deleting the restore would
     * delete the data.
     */
    assert_int_equal(json_array_size(dc_json_at(copy, "metadata.ownerReferences")), 1);
    assert_null(dc_json_at(claim, "metadata.ownerReferences"));
    assert_string_equal(dc_json_text_or_empty(copy, "spec.resources.requests.storage"), "2Gi");
    assert_string_equal(dc_json_text_or_empty(copy, "spec.dataSourceRef.name"), "copy");
    assert_string_equal(dc_json_text_or_empty(clone, "spec.source.name"), "vs");
    assert_string_equal(dc_json_text_or_empty(claim, "spec.volumeName"), "pv");
    assert_null(dc_json_at(claim, "spec.dataSourceRef"));
    assert_string_equal(dc_json_label(claim, "app"), "db");
}
