// SPDX-License-Identifier: Apache-2.0
/*
 * test_importcrons_observe.c - how a DataImportCron and its objects are read from the caches.
 */
#include <string.h>

#include "base/num.h"
#include "importcrons/observe.h"
#include "lib/test.h"
#include "lib/view_fixture.h"

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define META(name, more) \
    "\"metadata\":{\"name\":\"" name "\",\"namespace\":\"n\",\"uid\":\"" name "\"" more "}"
#define LABEL(cron) ",\"labels\":{\"" DC_DS_LABEL_CRON "\":\"" cron "\"}"
#define CRON(name, more, source, status)                                                     \
    "{" META(name, more) ",\"spec\":{\"schedule\":\"@hourly\",\"managedDataSource\":\"os\"," \
                         "\"template\":{\"spec\":{"                                          \
                         "\"source\":{" source "},\"storage\":{}}}},\"status\":{" status "}}"
#define LATER    ",\"resourceVersion\":\"2\""
#define WANTS    ",\"annotations\":{\"" DC_IC_ANNOTATION_DIGEST "\":\"" DIGEST "\"}"
#define REGISTRY "\"registry\":{\"url\":\"docker://h/a:1\"}"

struct world {
    struct dc_view *view;
    struct dc_ic_memory memory;
};

static void begin_world(struct world *w)
{
    *w = (struct world){.view = view_begin()};
    w->view->wall_ms = INT64_C(1000000) * 1000;
}

static void put_object(const struct world *w, enum dc_kube_kind kind, const char *object)
{
    view_put(w->view, kind, json_loads(object, 0, NULL));
}

static void observe_cron(struct world *w, struct dc_ic_observation *ret)
{
    dc_ic_observe(w->view, dc_view_get(w->view, DC_KUBE_IMPORTCRON, "n", "cron"), &w->memory,
                  ret);
}

TEST(the_poll_state_comes_from_the_imports_status)
{
    static const struct {
        const char *name;
        const char *import; /* The Import's status, or NULL if there is no Import. */
        enum dc_ic_poll state;
        const char *problem;
    } rows[] = {
        {"no Import", NULL, DC_IC_POLL_NONE, ""},
        {"not probed yet", "{}", DC_IC_POLL_RUNNING, ""},
        {"the probe failed",
         "{\"conditions\":[{\"type\":\"Probed\",\"status\":\"False\",\"message\":\"404\"}]}",
         DC_IC_POLL_RUNNING, "404"},
        {"a digest",
         "{\"conditions\":[{\"type\":\"Probed\",\"status\":\"True\"}],\"digest\":\"" DIGEST
         "\"}",
         DC_IC_POLL_FOUND, ""},
        {"a source without a version",
         "{\"conditions\":[{\"type\":\"Probed\",\"status\":\"True\"}]}", DC_IC_POLL_RUNNING,
         "neither an ETag nor a date"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observation s;
        struct world w;
        char text[512];

        print_message("%s\n", rows[i].name);
        begin_world(&w);
        put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", "", REGISTRY, ""));
        if (rows[i].import) {
            (void)snprintf(text, sizeof text,
                           "{" META("dataimportcron-cron", "") ",\"status\":%s}",
                           rows[i].import);
            put_object(&w, DC_KUBE_IMPORT, text);
        }
        observe_cron(&w, &s);
        assert_int_equal(s.observed.poll.state, rows[i].state);
        if (rows[i].problem[0] ? !strstr(s.observed.poll.problem, rows[i].problem)
                               : s.observed.poll.problem[0])
            fail_msg("%s: %s", rows[i].name, s.observed.poll.problem);
        view_end(w.view);
    }
}

#define PLAIN  "\"url\":\"docker://h/a:1\""
#define SECRET PLAIN ",\"secretRef\":\"s\""

/* The polls of other DataImportCrons began at 1970-01-12T13:46:40Z or later. */
TEST(a_recent_poll_of_the_same_source_is_shared)
{
    static const struct {
        const char *name;
        const char *read; /* by this cron */
        const char *ns, *spec, *status, *begun;
        bool shared;
        enum dc_ic_poll state;
    } rows[] = {
        {"the same namespace", PLAIN, "n", PLAIN, "", "13:46:40", true, DC_IC_POLL_RUNNING},
        {"another namespace", PLAIN, "m", PLAIN, "", "13:46:40", true, DC_IC_POLL_RUNNING},
        {"another URL", PLAIN, "n", "\"url\":\"docker://h/a:2\"", "", "13:46:40", false,
         DC_IC_POLL_NONE},
        {"the same Secret", SECRET, "n", SECRET, "", "13:46:40", true, DC_IC_POLL_RUNNING},
        {"a Secret in another namespace", SECRET, "m", SECRET, "", "13:46:40", false,
         DC_IC_POLL_NONE},
        {"it began before this poll was due", PLAIN, "n", PLAIN, "", "12:59:59", false,
         DC_IC_POLL_NONE},
        {"it has a result", PLAIN, "m", PLAIN, "\"observedGeneration\":2,", "13:46:40", true,
         DC_IC_POLL_FOUND},
        {"its result is outdated", PLAIN, "m", PLAIN, "\"observedGeneration\":1,", "13:46:40",
         true, DC_IC_POLL_RUNNING},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observation s;
        struct world w;
        char text[1024];

        begin_world(&w);
        (void)snprintf(text, sizeof text,
                       CRON("cron", WANTS, "\"registry\":{%s}",
                            "\"lastExecutionTimestamp\":\"1970-01-12T12:00:00Z\""),
                       rows[i].read);
        put_object(&w, DC_KUBE_IMPORTCRON, text);
        (void)snprintf(
            text, sizeof text,
            "{\"metadata\":{\"name\":\"dataimportcron-b\",\"namespace\":\"%s\",\"uid\":\"b\","
            "\"generation\":2,\"creationTimestamp\":\"1970-01-12T%sZ\"" LABEL(
                "b") "},"
                     "\"spec\":{\"contentType\":\"kubevirt\",\"registry\":{%s}},\"status\":{"
                     "\"digest\":"
                     "\"" DIGEST
                     "\",\"conditions\":[{\"type\":\"%s\",%s\"status\":\"True\"}]}}",
            rows[i].ns, rows[i].begun, rows[i].spec, rows[i].status[0] ? "Probed" : "None",
            rows[i].status);
        put_object(&w, DC_KUBE_IMPORT, text);
        observe_cron(&w, &s);
        if (s.observed.poll.shared != rows[i].shared || s.observed.poll.state != rows[i].state)
            fail_msg("%s: shared %d, state %d", rows[i].name, s.observed.poll.shared,
                     s.observed.poll.state);
        view_end(w.view);
    }
}

#define WANTED(more, status) \
    "{" META("os-0123456789ab", LABEL("cron") more) ",\"status\":{" status "}}"

TEST(images_are_observed_with_their_state_and_problem)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
    observe_cron(&w, &s);
    assert_false(s.observed.has_image);
    put_object(&w, DC_KUBE_DATAVOLUME, WANTED("", "\"phase\":\"ImportInProgress\""));
    put_object(
        &w, DC_KUBE_DATAVOLUME,
        "{" META("os-ba9876543210", LABEL("cron")) ",\"status\":{\"phase\":\"Succeeded\"}}");
    put_object(&w, DC_KUBE_DATAVOLUME, "{" META("b", LABEL("other")) "}");
    observe_cron(&w, &s);
    assert_true(s.observed.has_image);
    assert_int_equal(s.observed.image.step, DC_IC_RUNNING);
    assert_int_equal(s.observed.n_images, 2);
    put_object(&w, DC_KUBE_DATAVOLUME,
               WANTED(LATER,
                      "\"phase\":\"ImportScheduled\",\"conditions\":[{\"type\":\"Running\","
                      "\"reason\":\"Error\",\"message\":\"bad\"}]"));
    observe_cron(&w, &s);
    assert_int_equal(s.observed.image.step, DC_IC_FAILED);
    assert_string_equal(s.observed.image.problem, "bad");
    view_end(w.view);
}

/* Earlier releases of CDI deleted the DataVolumes of images. */
TEST(a_pvc_without_a_datavolume_counts_as_an_image)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
    put_object(&w, DC_KUBE_PVC,
               "{" META("os-0123456789ab",
                        LABEL("cron") ",\"annotations\":{\"" DC_IC_ANNOTATION_LAST_USE
                                      "\":\"t\"}") ",\"status\":{\"phase\":"
                                                   "\"Bound\"}}");
    put_object(&w, DC_KUBE_PVC, "{" META("pending", LABEL("cron")) "}");
    put_object(&w, DC_KUBE_PVC, "{" META("other", LABEL("other")) "}");
    put_object(&w, DC_KUBE_PVC,
               "{" META("going",
                        LABEL("cron") ",\"ownerReferences\":[{\"kind\":\"DataVolume\"}]") "}");
    observe_cron(&w, &s);
    assert_true(s.observed.has_image);
    assert_int_equal(s.observed.image.step, DC_IC_COMPLETE);
    assert_string_equal(s.observed.image.used, "t");
    assert_int_equal(s.observed.n_images, 2);
    put_object(&w, DC_KUBE_DATAVOLUME, WANTED("", "\"phase\":\"ImportInProgress\""));
    observe_cron(&w, &s);
    assert_int_equal(s.observed.image.step, DC_IC_RUNNING);
    assert_int_equal(s.observed.n_images, 2);
    view_end(w.view);
}

TEST(more_images_are_observed_than_are_to_be_kept)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    json_t *cron = json_loads(CRON("cron", WANTS, REGISTRY, ""), 0, NULL);
    json_object_set_new(json_object_get(cron, "spec"), "importsToKeep", json_integer(100));
    view_put(w.view, DC_KUBE_IMPORTCRON, cron);
    for (int i = 0; i < 101; i++)
        view_put_text(w.view, DC_KUBE_PVC,
                      "{'metadata':{'namespace':'n','name':'p%d','labels':{'%s':'cron'}}}", i,
                      DC_DS_LABEL_CRON);
    observe_cron(&w, &s);
    assert_int_equal(s.observed.n_images, 101);
    view_end(w.view);
}

/* The snapshot also outlives the DataVolume. */
TEST(a_ready_snapshot_replaces_the_datavolume_of_its_name)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
    put_object(&w, DC_KUBE_SNAPSHOT, WANTED("", ""));
    observe_cron(&w, &s);
    assert_true(s.observed.has_image && s.observed.image.snapshot);
    assert_int_equal(s.observed.image.step, DC_IC_RUNNING);
    assert_false(s.observed.image.has_claim);
    put_object(&w, DC_KUBE_DATAVOLUME, WANTED("", "\"phase\":\"Succeeded\""));
    observe_cron(&w, &s);
    assert_true(s.observed.image.has_snapshot && !s.observed.image.snapshot);
    assert_int_equal(s.observed.image.step, DC_IC_COMPLETE);
    put_object(&w, DC_KUBE_SNAPSHOT, WANTED(LATER, "\"readyToUse\":true"));
    put_object(
        &w, DC_KUBE_CLONE,
        "{" META(
            "c",
            ",\"ownerReferences\":[{\"kind\":\"DataVolume\"}]") ",\"spec\":{\"source\":{"
                                                                "\"kind\":\"VolumeSnapshot\","
                                                                "\"name\":\"os-0123456789ab\"}}"
                                                                "}");
    observe_cron(&w, &s);
    assert_int_equal(s.observed.image.step, DC_IC_COMPLETE);
    assert_true(s.observed.image.has_claim);
    assert_int_equal(s.observed.n_images, 1);
    assert_true(s.observed.images[0].needed);
    view_end(w.view);
}

/* The image is imported again. If the class changes back, the first one is reused. */
TEST(a_new_default_class_gets_its_own_image)
{
#define CLASS(name, version, is)                                                               \
    "{\"metadata\":{\"name\":\"" name "\",\"uid\":\"" name "\",\"resourceVersion\":\"" version \
    "\",\"annotations\":{\"storageclass.kubernetes.io/is-default-class\":\"" is "\"}}}"
    struct dc_ic_observation s;
    struct world w;
    char text[256], other[DC_IC_IMAGE_NAME_SIZE];

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
    put_object(&w, DC_KUBE_STORAGECLASS, CLASS("slow", "1", "true"));
    put_object(&w, DC_KUBE_DATAVOLUME, WANTED("", "\"phase\":\"Succeeded\""));
    put_object(&w, DC_KUBE_PVC,
               "{" META("os-0123456789ab", "") ",\"spec\":{\"storageClassName\":\"slow\"}}");
    observe_cron(&w, &s);
    assert_true(s.observed.has_image);
    put_object(&w, DC_KUBE_STORAGECLASS, CLASS("slow", "2", "false"));
    put_object(&w, DC_KUBE_STORAGECLASS, CLASS("fast", "3", "true"));
    observe_cron(&w, &s);
    assert_false(s.observed.has_image);
    assert_memory_equal(s.image, "os-0123456789ab-", 16);
    assert_int_equal(strlen(s.image), 22);
    (void)snprintf(other, sizeof other, "%s", s.image);
    (void)snprintf(
        text, sizeof text,
        "{\"metadata\":{\"name\":\"%s\",\"namespace\":\"n\",\"uid\":\"o\"" LABEL("cron") "}}",
        other);
    put_object(&w, DC_KUBE_DATAVOLUME, text);
    observe_cron(&w, &s);
    assert_true(s.observed.has_image);
    assert_string_equal(s.observed.image.name, other);
    put_object(&w, DC_KUBE_STORAGECLASS, CLASS("fast", "4", "false"));
    put_object(&w, DC_KUBE_STORAGECLASS, CLASS("slow", "5", "true"));
    observe_cron(&w, &s);
    assert_string_equal(s.observed.image.name, "os-0123456789ab");
    view_end(w.view);
}

TEST(an_image_is_needed_while_a_clone_or_pvc_reads_it)
{
#define CLONE(more)                                                                  \
    "{" META("c", more) ",\"spec\":{\"source\":{\"kind\":\"PersistentVolumeClaim\"," \
                        "\"name\":\"os-ba9876543210\"}}}"
#define READER(kind, name, phase)                                                            \
    "{" META("r", "") ",\"spec\":{\"dataSourceRef\":{\"kind\":\"" kind "\",\"name\":\"" name \
                      "\"}},\"status\":{\"phase\":\"" phase "\"}}"
    static const struct {
        const char *name;
        const char *clone, *claim;
        bool needed;
    } rows[] = {
        {"no readers", NULL, NULL, false},
        {"an unused Clone", CLONE(""), NULL, false},
        {"a DataVolume's Clone", CLONE(",\"ownerReferences\":[{\"kind\":\"DataVolume\"}]"),
         NULL, true},
        {"a pending PVC uses the Clone", CLONE(""), READER("Clone", "c", "Pending"), true},
        {"a bound PVC used the Clone", CLONE(""), READER("Clone", "c", "Bound"), false},
        {"a pending PVC uses another Clone", CLONE(""), READER("Clone", "d", "Pending"), false},
        {"a pending PVC clones the image directly", NULL,
         READER("PersistentVolumeClaim", "os-ba9876543210", "Pending"), true},
        {"a bound PVC cloned the image directly", NULL,
         READER("PersistentVolumeClaim", "os-ba9876543210", "Bound"), false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observation s;
        struct world w;

        begin_world(&w);
        put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
        put_object(&w, DC_KUBE_DATAVOLUME,
                   "{" META("os-ba9876543210", LABEL("cron") LATER) "}");
        put_object(&w, DC_KUBE_DATAVOLUME, "{" META("os-0123456789ab", LABEL("cron")) "}");
        if (rows[i].clone)
            put_object(&w, DC_KUBE_CLONE, rows[i].clone);
        if (rows[i].claim)
            put_object(&w, DC_KUBE_PVC, rows[i].claim);
        observe_cron(&w, &s);
        for (size_t k = 0; k < s.observed.n_images; k++)
            if (s.observed.images[k].needed !=
                (rows[i].needed && strcmp(s.observed.images[k].name, "os-ba9876543210") == 0))
                fail_msg("%s: %s", rows[i].name, s.observed.images[k].name);
        view_end(w.view);
    }
}

#define OLD       "os-ba9876543210"
#define NAMES_OLD "\"spec\":{\"source\":{\"pvc\":{\"name\":\"" OLD "\"}}}"

/* Each row has an outdated DataVolume without a status, and one more object. */
TEST(an_outdated_image_that_others_reference_is_needed)
{
    static const struct {
        const char *name;
        const char *object;
        enum dc_kube_kind kind;
        bool stays;
    } rows[] = {
        {"the cron's own DataSource", "{" META("os", LABEL("cron")) "}", DC_KUBE_DATASOURCE,
         false},
        {"another DataSource references it", "{" META("pinned", "") "," NAMES_OLD "}",
         DC_KUBE_DATASOURCE, true},
        {"a DataVolume is cloning it", "{" META("vm", "") "," NAMES_OLD "}", DC_KUBE_DATAVOLUME,
         true},
        {"a DataVolume has cloned it",
         "{" META("vm", "") "," NAMES_OLD ",\"status\":{\"phase\":\"Succeeded\"}}",
         DC_KUBE_DATAVOLUME, false},
        {"its PVC is bound", "{" META(OLD, "") ",\"status\":{\"phase\":\"Bound\"}}",
         DC_KUBE_PVC, true},
        /* A copy is not an image. */
        {"a copy with the cron's label", "{" META("copy", LABEL("cron") WANTS) "}", DC_KUBE_PVC,
         false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observation s;
        struct world w;

        print_message("%s\n", rows[i].name);
        begin_world(&w);
        put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
        put_object(&w, DC_KUBE_DATAVOLUME, "{" META(OLD, LABEL("cron")) "}");
        put_object(&w, rows[i].kind, rows[i].object);
        observe_cron(&w, &s);
        assert_int_equal(s.observed.n_images, 1);
        if ((s.observed.images[0].needed || s.observed.images[0].may_have_data) !=
            rows[i].stays)
            fail_msg("%s", rows[i].name);
        view_end(w.view);
    }
}

TEST(an_unrelated_pvc_with_an_images_name_is_a_conflict)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", WANTS, REGISTRY, ""));
    put_object(&w, DC_KUBE_PVC, "{" META("os-0123456789ab", "") "}");
    observe_cron(&w, &s);
    assert_true(s.observed.name_taken);
    assert_non_null(strstr(s.observed.refusal, "PVC os-0123456789ab exists"));
    view_end(w.view);
}

TEST(the_cron_that_manages_a_datasource_is_determined)
{
    static const struct {
        const char *name;
        const char *datasource, *other;
        enum dc_ic_datasource state;
    } rows[] = {
        {"no DataSource", NULL, NULL, DC_IC_NO_DATASOURCE},
        {"no label", "{" META("os", "") "}", NULL, DC_IC_UNMANAGED},
        {"this cron's label", "{" META("os", LABEL("cron")) "}", NULL, DC_IC_OWN},
        {"the label of a cron that is gone", "{" META("os", LABEL("other")) "}", NULL,
         DC_IC_OWN},
        {"the label of another cron", "{" META("os", LABEL("other")) "}",
         CRON("other", "", REGISTRY, ""), DC_IC_OTHER_CRON},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observation s;
        struct world w;

        print_message("%s\n", rows[i].name);
        begin_world(&w);
        put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", "", REGISTRY, ""));
        if (rows[i].datasource)
            put_object(&w, DC_KUBE_DATASOURCE, rows[i].datasource);
        if (rows[i].other)
            put_object(&w, DC_KUBE_IMPORTCRON, rows[i].other);
        observe_cron(&w, &s);
        assert_int_equal(s.observed.datasource.state, rows[i].state);
        view_end(w.view);
    }
}

TEST(a_pvc_can_be_the_source_of_a_cron)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON, CRON("cron", "", "\"pvc\":{\"name\":\"disk\"}", ""));
    observe_cron(&w, &s);
    assert_true(s.observed.follows_claim);
    assert_string_equal(s.observed.digest, "");
    put_object(&w, DC_KUBE_PVC, "{" META("disk", "") "}");
    observe_cron(&w, &s);
    assert_int_equal(strlen(s.observed.digest), 71);
    put_object(&w, DC_KUBE_IMPORTCRON,
               CRON("cron", LATER, "\"pvc\":{\"name\":\"disk\",\"namespace\":\"m\"}", ""));
    observe_cron(&w, &s);
    assert_string_equal(s.observed.digest, ""); /* that namespace has none */
    put_object(&w, DC_KUBE_PVC,
               "{\"metadata\":{\"name\":\"disk\",\"namespace\":\"m\",\"uid\":\"m-disk\"}}");
    observe_cron(&w, &s);
    assert_int_equal(strlen(s.observed.digest), 71);
    view_end(w.view);
}

TEST(a_schedule_for_a_nonexistent_date_is_invalid)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON,
               "{" META("cron", "") ",\"spec\":{\"schedule\":\"0 0 30 2 *\"}}");
    observe_cron(&w, &s);
    assert_non_null(strstr(s.observed.schedule_problem, "spec.schedule"));
    view_end(w.view);
}

TEST(poll_times_and_limits_are_read_from_the_cron)
{
    struct dc_ic_observation s;
    struct world w;

    begin_world(&w);
    put_object(&w, DC_KUBE_IMPORTCRON,
               CRON("cron",
                    ",\"annotations\":{\"" DC_IC_ANNOTATION_NEXT_POLL
                    "\":\"1970-01-03T00:00:00Z\"}",
                    REGISTRY, "\"lastExecutionTimestamp\":\"1970-01-02T00:00:00Z\""));
    observe_cron(&w, &s);
    assert_int_equal(s.observed.last_poll_s, 86400);
    assert_int_equal(s.observed.asked_s, 2 * 86400);
    assert_int_equal(s.observed.keep, 3);
    view_end(w.view);
}
