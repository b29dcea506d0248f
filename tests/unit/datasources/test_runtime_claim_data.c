// SPDX-License-Identifier: Apache-2.0
/* test_runtime_claim_data.c - whether a PVC has its data, judging by the PVC and its PV. */
#include "base/num.h"
#include "lib/test.h"
#include "runtime/names.h"
#include "runtime/storage/claim_data.h"

#define NOTE(key, value) "\"" key "\":\"" value "\""
#define CLAIM(group, phase, notes)                                                        \
    "{\"metadata\":{\"uid\":\"c\",\"annotations\":{" notes "}},\"spec\":{\"volumeName\":" \
    "\"v\",\"dataSourceRef\":{\"apiGroup\":\"" group "\",\"name\":\"i\"}},\"status\":{"   \
    "\"phase\":\"" phase "\"}}"
#define OURS(notes)   CLAIM(DC_KUBE_GROUP, "Bound", notes)
#define OF_CDI(notes) CLAIM("cdi.kubevirt.io\",\"kind\":\"VolumeImportSource", "Bound", notes)
#define VOLUME(claim, notes)                                                               \
    "{\"metadata\":{\"annotations\":{" notes "}},\"spec\":{\"claimRef\":{\"uid\":\"" claim \
    "\"}}}"
#define CHOSEN       NOTE(DC_ANNOTATION_BOUND_BY_CONTROLLER, "yes")
#define FROM(source) NOTE(DC_ANNOTATION_POPULATED_FROM, "n/" source)
#define RESTORED     NOTE(DC_ANNOTATION_CDI_POPULATED_FOR, "d")

#define WITH_SPEC(spec)                                            \
    "{\"metadata\":{\"annotations\":{" CHOSEN "}},\"spec\":{" spec \
    "},\"status\":{\"phase\":\"Bound\"}}"

TEST(a_bound_pvc_has_its_data_only_if_its_pv_shows_it)
{
    static const struct {
        const char *rule, *claim, *volume;
        enum dc_claim_data data;
    } rows[] = {
        {"no claim", NULL, NULL, DC_DATA_AWAITED},
        {"not bound yet", CLAIM(DC_KUBE_GROUP, "Pending", ""), VOLUME("c", FROM("i")),
         DC_DATA_AWAITED},
        {"of a snapshot", CLAIM(DC_SNAPSHOT_GROUP, "Bound", CHOSEN), VOLUME("c", ""),
         DC_DATA_PRESENT},
        {"... with an Available volume", CLAIM(DC_SNAPSHOT_GROUP, "Bound", CHOSEN),
         VOLUME("c", CHOSEN), DC_DATA_MISSING},
        {"... with one that it has named", CLAIM(DC_SNAPSHOT_GROUP, "Bound", ""), NULL,
         DC_DATA_PRESENT},
        {"a source of CDI without CSI", OF_CDI(CHOSEN), VOLUME("c", ""), DC_DATA_MISSING},
        {"... populated by CDI",
         OF_CDI(CHOSEN "," NOTE(DC_ANNOTATION_CDI_POD_PHASE, "Succeeded")), VOLUME("c", ""),
         DC_DATA_PRESENT},
        {"... cloned by CDI",
         OF_CDI(CHOSEN "," NOTE(DC_ANNOTATION_CDI_CLONE_PHASE, "Succeeded")), VOLUME("c", ""),
         DC_DATA_PRESENT},
        {"... unfinished by CDI",
         OF_CDI(CHOSEN "," NOTE(DC_ANNOTATION_CDI_POD_PHASE, "Running")), VOLUME("c", ""),
         DC_DATA_MISSING},
        {"... restored", OF_CDI(CHOSEN "," RESTORED), VOLUME("c", ""), DC_DATA_PRESENT},
        {"... with CSI", OF_CDI(CHOSEN), "{\"spec\":{\"csi\":{},\"claimRef\":{\"uid\":\"c\"}}}",
         DC_DATA_PRESENT},
        {"no source", WITH_SPEC(""), NULL, DC_DATA_PRESENT},
        {"a selector", WITH_SPEC("\"dataSourceRef\":{},\"selector\":{}"), NULL,
         DC_DATA_PRESENT},
        {"filled", OURS(CHOSEN), VOLUME("c", FROM("i")), DC_DATA_PRESENT},
        {"the volume is not seen yet", OURS(CHOSEN), NULL, DC_DATA_AWAITED},
        {"... or still as the hidden claim's", OURS(CHOSEN), VOLUME("hidden", ""),
         DC_DATA_AWAITED},
        {"... or as an earlier claim's", OURS(CHOSEN), VOLUME("old", FROM("i")),
         DC_DATA_AWAITED},
        {"an Available volume", OURS(CHOSEN), VOLUME("c", CHOSEN), DC_DATA_MISSING},
        {"... that was filled once", OURS(CHOSEN), VOLUME("c", CHOSEN "," FROM("i")),
         DC_DATA_MISSING},
        {"... for a claim that a restore has created", OURS(CHOSEN "," RESTORED),
         VOLUME("c", CHOSEN), DC_DATA_MISSING},
        {"a reserved volume", OURS(CHOSEN), VOLUME("c", ""), DC_DATA_MISSING},
        {"the claim names an empty volume", OURS(""), VOLUME("c", CHOSEN), DC_DATA_MISSING},
        {"... that of another source", OURS(""), VOLUME("c", CHOSEN "," FROM("j")),
         DC_DATA_MISSING},
        {"... that of its source", OURS(""), VOLUME("c", CHOSEN "," FROM("i")),
         DC_DATA_PRESENT},
        {"... one that was restored with it", OURS(RESTORED), VOLUME("c", CHOSEN),
         DC_DATA_PRESENT},
        {"accepted", OURS(CHOSEN "," NOTE(DC_ANNOTATION_ACCEPT_VOLUME, "v")),
         VOLUME("c", CHOSEN), DC_DATA_PRESENT},
        {"... for another volume", OURS(CHOSEN "," NOTE(DC_ANNOTATION_ACCEPT_VOLUME, "w")),
         VOLUME("c", CHOSEN), DC_DATA_MISSING},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim = rows[i].claim ? json_loads(rows[i].claim, 0, NULL) : NULL;
        dc_autojson json_t *volume =
            rows[i].volume ? json_loads(rows[i].volume, 0, NULL) : NULL;

        assert_true(!claim == !rows[i].claim && !volume == !rows[i].volume);
        /* A caller that is told to read no PV must get the same result without it. */
        if (!dc_claim_volume_to_check(claim))
            assert_int_equal(dc_judge_claim_data(claim, NULL), rows[i].data);
        if (dc_judge_claim_data(claim, volume) != rows[i].data)
            fail_msg("%s: %d", rows[i].rule, (int)dc_judge_claim_data(claim, volume));
    }
}
