// SPDX-License-Identifier: Apache-2.0
/*
 * test_pushed_disks.c - which pushed backups are of the same disk, and which of them are kept.
 */
#include "lib/scene.h"
#include "lib/test.h"

#include "catalogue/groups.h"
#include "catalogue/retention_decision.h"
#include "catalogue/source_id.h"

/* The scene's `b` maps names to backups, oldest first. Each has its pushed volumes in `v`. */
static struct dc_catalogue make_catalogue(const struct scene *s)
{
    struct dc_catalogue c = {.backups = calloc(8, sizeof *c.backups)};
    const char *name, *volume;
    json_t *item, *push;

    json_object_foreach (json_object_get(s->objects, "b"), name, item) {
        struct dc_backup *b = &c.backups[c.n++];

        *b = (struct dc_backup){.name = dc_json_str(item, "name") ? dc_json_str(item, "name")
                                                                  : name,
                                .time_s = (int64_t)c.n * 86400,
                                .is_pushed = !dc_json_bool(item, "scheduled"),
                                .periods = DC_KEPT_DAILY,
                                .drill.restored_s = dc_json_bool(item, "verified"),
                                .is_ours = !dc_json_bool(item, "foreign"),
                                .state = DC_BACKUP_COMPLETE,
                                .volumes = json_array(),
                                .pushes = json_incref(json_object_get(item, "v"))};
        json_object_foreach (b->pushes, volume, push)
            assert_int_equal(json_array_append_new(b->volumes, json_string(volume)), 0);
    }
    return c;
}

static void compare_two(struct scene *s)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(s);
    const struct dc_backup *p = &c.backups[0], *q = &c.backups[1];
    const char *source = dc_push_get_source(p, "disk");

    assert_int_equal(dc_push_has_same_source(p, q, "disk"),
                     dc_push_has_same_source(q, p, "disk"));
    assert_int_not_equal(dc_push_is_later(p, q, "disk"), dc_push_is_later(q, p, "disk"));
    scene_add(s, dc_push_has_same_source(p, q, "disk"), "same");
    scene_add(s, dc_push_is_later(p, q, "disk"), "reversed");
    if (source)
        scene_add(s, true, "%s", source);
}

#define NAMES(p, q)          "b.p.name='" p "' b.q.name='" q "' "
#define FROM(backup, source) "b." #backup ".v.disk.source=" #source " "
#define RECORDED             FROM(p, x) FROM(q, x)

TEST(sources_or_else_names_identify_a_disk)
{
    static const struct scene_case rows[] = {
        {"different names without sources", "", ""},
        {"the same source", RECORDED, "same"},
        {"the same source with a weekday name", RECORDED NAMES("monday", "q"), "same"},
        {"the same source with dated names", RECORDED NAMES("2026-01-01-a7", "2026-01-02-f3"),
         "same"},
        {"dated names with different prefixes",
         RECORDED NAMES("web-2026-01-01", "dns-2026-01-01"), ""},
        {"different sources", RECORDED FROM(q, y) NAMES("monday", "tuesday"), ""},
        {"only one has a source", FROM(q, x), ""},
        {"weekday names", FROM(q, x) NAMES("Monday", "sunday"), "same"},
        {"one lacks the disk", NAMES("monday", "tuesday") "b.q.v.disk=null", ""},
        {"different date formats", NAMES("db-2026-12-31", "db-20270101T23:59:59"), "same"},
        {"dates with times and a suffix",
         NAMES("1-2026.01.01_0200.bak", "1-2026.01.02_0300.bak"), "same"},
        {"an additional number", NAMES("db-2026-01-01", "db-2-2026-01-01"), ""},
        {"different numbers after the date", NAMES("2026-01-01-101", "2026-01-01-102"), ""},
        {"different numbers before the date", NAMES("vm-2001-2026-01-01", "vm-2002-2026-01-01"),
         ""},
        {"a digit precedes the date", NAMES("920260101", "920260102"), ""},
        {"a digit follows the date", NAMES("202601011", "202601021"), ""},
        {"the same source with a prefixed weekday", RECORDED NAMES("db-monday", "q"), "same"},
        {"a letter and a digit precede the date", NAMES("a920260101", "a920260102"), ""},
        {"the same source with undated names", RECORDED NAMES("a202601011", "b202601011"),
         "same"},
        {"numbered names", NAMES("vm101", "vm102"), ""},
        {"the source is shown without its hash", "b.p.v.disk.source='hash host:/a b'",
         "host:/a b"},
        {"a recorded time outranks the clock", "b.p.v.disk.time=1 b.q.v.disk.clock=1",
         "reversed"},
        {"the clock decides", "b.p.v.disk.clock=1", "reversed"},
    };

    scene_check("b.p.v.disk={} b.q.v.disk={}", rows, DC_LEN(rows), compare_two);
}

static bool is_grouping_skipped;

__typeof__(dc_catalogue_group) __real_dc_catalogue_group, __wrap_dc_catalogue_group;
void __wrap_dc_catalogue_group(struct dc_catalogue *c)
{
    if (!is_grouping_skipped)
        __real_dc_catalogue_group(c);
}

static void prune(struct scene *s)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(s);
    const char *forget = dc_json_text_or_empty(s->objects, "forget");
    const struct dc_prune_policy k = {
        .rules = {.last = (size_t)dc_json_int(s->objects, "last"),
                  .periods[DC_DAILY] = (size_t)dc_json_int(s->objects, "daily")},
        .volumes_to_forget = {&forget, 1}};

    assert_int_equal(dc_catalogue_apply_retention(&k, &c, &(struct dc_err){0}), 0);
    dc_catalogue_foreach (&c, b)
        scene_add(s, b->keep_reason, "%s", b->name);
}

#define TWO_DISKS "last=1 " FROM(p, x) FROM(q, x) FROM(r, x) FROM(s, y) FROM(t, y)

TEST(the_rules_apply_to_each_source)
{
    static const struct scene_case rows[] = {
        {"two sources", "", "r t"},
        {"one source", FROM(s, x) FROM(t, x), "t"},
        {"a backup without a source", "b.t.v.disk.source=null", "r s t"},
        {"dated names with different prefixes",
         "b.p.name=web-monday b.q.name=db-monday b.r.name=web-friday",
         "db-monday web-friday t"},
        {"an undated name continues a dated one", "b.p.name=web-monday b.q.name=db-monday",
         "r t"},
        {"a dated name continues an undated one", "b.r.name=web-monday", "web-monday t"},
        {"a dated name continues one without a source",
         "b.p.name=web-monday b.p.v.disk.source=null b.q.name=db-monday b.r.name=web-friday",
         "db-monday web-friday t"},
        {"two of each", "last=2", "q r s t"},
        {"daily retention by the push's time",
         "daily=2 b.p.v.disk.time=1 b.q.v.disk.time=2 b.r.v.disk.time=900000", "p r s t"},
        {"a forgotten disk with one source", "forget=disk b.t.v.disk.source=x", "t"},
        {"a foreign backup with a second volume",
         "b.r.foreign=true b.r.v.logs.source=z b.q.v.logs.source=z b.t.v.logs.source=z",
         "q r t"},
        {"a second volume with its own source",
         "b.p.v.logs.source=z b.t.v.logs.source=z b.p.v.disk.source=w", "p r t"},
        {"forgetting a source by its latest backup", "last=2 forget=r/disk", "s t"},
        {"forgetting by an earlier backup does nothing", "forget=q/disk", "r t"},
        {"a foreign backup does not count", "last=2 b.r.foreign=true", "p q r s t"},
        {"the oldest backup has the latest data", "b.p.v.disk.time=1", "p t"},
        {"it replaces no verified one", "b.p.v.disk.time=1 b.r.verified=true", "p r t"},
        {"the same when two are kept", "last=2 b.p.v.disk.time=1", "p r s t"},
        {"scheduled backups", "last=2 b.p.scheduled=true b.q.scheduled=true b.r.scheduled=true",
         "r s t"},
        {"one scheduled backup", "b.p.scheduled=true", "p r t"},
        /* The disk was dropped from a set that continues. */
        {"a disk was dropped from the set",
         "last=2 b.r.v.logs.source=z b.t.v.logs.source=z b.s.v.logs.source=z", "r s t"},
    };

    scene_check(TWO_DISKS, rows, DC_LEN(rows), prune);
    /* Groups only make the search faster. */
    is_grouping_skipped = true;
    scene_check(TWO_DISKS, rows, DC_LEN(rows), prune);
}
