// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_retention.c - which golden images may be deleted, given the plan's facts. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "importcrons/retention.h"
#include "lib/test.h"

/*
 * An image is a digit, which is its name and its time of last use, followed by traits:
 *
 *   r  unfinished      ?  unknown state      x  being deleted    n  needed
 *   d  may have data   o  origin deleted     s  snapshot         c  its PVC exists
 *   i  the snapshot depends on that PVC      =  last used at time 2
 *   f  rejected before the last poll         F  rejected at the last poll
 */
static struct dc_ic_image parse_image(const char *text)
{
    static const char *const names[] = {"0", "1", "2", "3"};

    return (struct dc_ic_image){.name = names[text[0] - '0'],
                                .used = strchr(text, '=') ? "2" : names[text[0] - '0'],
                                .step = strchr(text, '?')   ? 0
                                        : strchr(text, 'r') ? DC_IC_RUNNING
                                                            : DC_IC_COMPLETE,
                                .deleting = strchr(text, 'x'),
                                .needed = strchr(text, 'n'),
                                .may_have_data = strchr(text, 'd'),
                                .obstacle = strchr(text, 'o') ? DC_IC_ORIGIN_DELETED
                                                              : DC_IC_NO_OBSTACLE,
                                .snapshot = strchr(text, 's'),
                                .has_claim = strchr(text, 'c'),
                                .needs_claim = strchr(text, 'i'),
                                .rejected_s = strchr(text, 'f')   ? 1
                                              : strchr(text, 'F') ? 2
                                                                  : 0};
}

enum { KEEPS_ALL = 1, WANTS_PVCS = 2, UNMANAGED = 4, NOT_CREATED = 8 };

struct row {
    const char *name;
    const char *images, *desired, *published;
    unsigned keep, flags;
    const char *expected;
};

static void check_row(const struct row *r, const char *beyond_the_end)
{
    struct dc_ic_image images[5];
    struct dc_ic_observed o = {
        .last_poll_s = 2,
        .images = images,
        .image = parse_image(r->desired),
        .has_image = !(r->flags & NOT_CREATED),
        .datasource = {.state = r->flags & UNMANAGED ? DC_IC_UNMANAGED : DC_IC_OWN,
                       .image = parse_image(r->published).name,
                       .snapshot = parse_image(r->published).snapshot},
        .keep = r->keep,
        .keeps_all = r->flags & KEEPS_ALL,
        .wants_claims = r->flags & WANTS_PVCS,
    };
    struct dc_ic_plan plan = {0};
    char text[32], result[32] = "";

    (void)snprintf(text, sizeof text, "%s", r->images);
    for (char *at = text, *word; (word = strsep(&at, " "));)
        images[o.n_images++] = parse_image(word);
    images[o.n_images] = parse_image(beyond_the_end);
    const enum dc_ic_action action = dc_ic_plan_removal(&o, &plan);

    if (action != DC_IC_NO_ACTION)
        (void)snprintf(result, sizeof result, "%s%s",
                       action == DC_IC_REMOVE_CLAIM ? "PVC " : "", plan.victim);
    if (strcmp(result, r->expected) != 0)
        fail_msg("%s: deletes '%s'", r->name, result);
    assert_true(o.has_image || !dc_ic_is_image_complete(&o));
}

static void check_rows(const struct row *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        check_row(&rows[i], "0r");
        check_row(&rows[i], "3sc");
    }
}

TEST(old_images_are_deleted_when_enough_newer_ones_are_complete)
{
    static const struct row rows[] = {
        {"the oldest goes", "1 2 3", "3", "3", 2, 0, "1"},
        {"the order of the list does not matter", "2 1 3", "3", "3", 2, 0, "1"},
        {"two were last used at the same time", "1= 2 3", "3", "3", 2, 0, "1"},
        {"all are within the limit", "1 2 3", "3", "3", 3, 0, ""},
        {"all images are kept", "1 2 3", "3", "3", 1, KEEPS_ALL, ""},
        {"the desired image is not created yet", "1 2 3", "3", "3", 1, NOT_CREATED, ""},
        {"the oldest is needed, so the next one goes", "1n 2 3", "3", "3", 1, 0, "2"},
        {"the surplus image is needed", "1n 2 3", "3", "3", 2, 0, ""},
        {"the oldest is being deleted, so the next one goes", "1x 2 3", "3", "3", 1, 0, "2"},
        {"an image that is being deleted does not count", "1 2x 3", "3", "3", 2, 0, ""},
        {"an unfinished image does not count", "1 2 3r", "3r", "2", 2, 0, ""},
        {"the published image stays", "1 2 3", "3", "1", 2, 0, "2"},
        {"the desired image stays", "1 2 3", "1", "3", 1, 0, "2"},
        {"the only complete image stays despite a limit of 0", "1 3r", "3r", "0", 0, 0, ""},
        {"a limit of 0", "1 3", "3", "3", 0, 0, "1"},
        {"an outdated unfinished image", "1r 3", "3", "3", 3, 0, "1"},
        {"an unfinished image may have data", "1rd 3", "3", "3", 1, 0, ""},
        {"an image in an unknown state", "1? 3", "3", "3", 1, 0, ""},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(the_desired_image_is_retried_only_if_it_has_no_data)
{
    static const struct row rows[] = {
        {"still importing", "3r", "3r", "0", 1, 0, ""},
        {"its origin was deleted", "3r", "3ro", "0", 1, 0, "3"},
        {"rejected before the last poll", "3r", "3rf", "0", 1, 0, "3"},
        {"rejected at the last poll", "3r", "3rF", "0", 1, 0, ""},
        {"it may have data", "3r", "3rod", "0", 1, 0, ""},
        {"it is already being deleted", "3r", "3rox", "0", 1, 0, ""},
        {"it is not created yet", "3r", "3ro", "0", 1, NOT_CREATED, ""},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(the_pvc_or_snapshot_of_an_image_is_deleted_once_the_other_replaces_it)
{
    static const struct row rows[] = {
        {"the published snapshot replaces the PVC", "3sc", "3s", "3s", 3, 0, "PVC 3"},
        {"the PVC is still published", "3sc", "3s", "3", 3, 0, ""},
        {"the snapshot depends on the PVC", "3sci", "3s", "3s", 3, 0, ""},
        {"the snapshot is unfinished", "3scr", "3s", "3s", 3, 0, ""},
        {"the snapshot is being deleted", "3scx", "3s", "3s", 3, 0, ""},
        {"the PVC is needed", "3scn", "3s", "3s", 3, 0, ""},
        {"PVCs are wanted, but the snapshot is published", "3sc", "3s", "3s", 3, WANTS_PVCS,
         ""},
        {"PVCs are wanted, but the image is not created yet", "3sc", "3s", "3s", 3,
         WANTS_PVCS | NOT_CREATED, "PVC 3"},
        {"the PVC of an older snapshot", "2sc 3", "3", "3", 3, WANTS_PVCS, "PVC 2"},
        {"the published PVC replaces the snapshot", "3sc", "3", "3", 3, WANTS_PVCS, "3"},
        {"the snapshot is still published", "3sc", "3", "3s", 3, WANTS_PVCS, ""},
        {"another image is published", "3sc", "3", "2", 3, WANTS_PVCS, ""},
        {"the PVC is unfinished", "3sc", "3r", "3", 3, WANTS_PVCS, ""},
        {"the PVC is being deleted", "3sc", "3x", "3", 3, WANTS_PVCS, ""},
        {"the replaced snapshot is already being deleted", "3scx", "3", "3", 3, WANTS_PVCS, ""},
        {"the replaced snapshot is needed", "3scn", "3", "3", 3, WANTS_PVCS, ""},
        {"all images are kept", "3sc", "3", "3", 3, WANTS_PVCS | KEEPS_ALL, ""},
        {"the DataSource is not managed", "3sc", "3", "3", 3, WANTS_PVCS | UNMANAGED, ""},
        {"an older snapshot without a PVC", "2s 3", "3", "3", 3, WANTS_PVCS, ""},
    };

    check_rows(rows, DC_LEN(rows));
}
