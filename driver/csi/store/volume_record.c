// SPDX-License-Identifier: Apache-2.0
/* csi/store/volume_record.c - encodes and decodes the driver's JSON records. */
#include "csi/store/volume_record.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"

#define VERSION 1
#define DIGITS  32 /* Hex digits in an ID: half of a SHA-256 hash. */

/* Hashes the name, because IDs are used in paths and names may contain '/' or "..". */
static int make_id(const char *prefix, const void *name, size_t len, char ret[DC_VOLUME_ID],
                   struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(name, len, hex, err) != 0)
        return -1;
    (void)snprintf(ret, DC_VOLUME_ID, "%s%.*s", prefix, DIGITS, hex);
    return 0;
}

int dc_volume_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err)
{
    return make_id(DC_VOLUME_PREFIX, name, strlen(name), ret, err);
}

int dc_snapshot_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err)
{
    return make_id(DC_SNAPSHOT_PREFIX, name, strlen(name), ret, err);
}

int dc_group_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err)
{
    return make_id(DC_GROUP_PREFIX, name, strlen(name), ret, err);
}

/* The hashed input contains NUL bytes, so it cannot collide with a snapshot name. */
int dc_member_id(const char *group, const char *volume, char ret[DC_VOLUME_ID],
                 struct dc_err *err)
{
    char both[2 * DC_VOLUME_ID] = "";

    (void)snprintf(both, DC_VOLUME_ID, "%s", group);
    (void)snprintf(both + DC_VOLUME_ID, DC_VOLUME_ID, "%s", volume);
    return make_id(DC_SNAPSHOT_PREFIX, both, sizeof both, ret, err);
}

bool dc_id_ok(const char *prefix, const char *id)
{
    size_t len = strlen(prefix);

    return strncmp(id, prefix, len) == 0 && strlen(id + len) == DIGITS &&
           strspn(id + len, "0123456789abcdef") == DIGITS;
}

bool dc_volume_id_ok(const char *id)
{
    return dc_id_ok(DC_VOLUME_PREFIX, id);
}

int dc_record_fail_encoding(const char *what, const char *id, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "cannot record %s %s: a text is not valid UTF-8", what,
                   id);
}

/* These three omit a member that is unset. put_text() fails for invalid UTF-8. */
static bool put_text(json_t *j, const char *key, const char *text)
{
    return !text[0] || dc_json_put(j, key, json_string(text));
}

static void put_number(json_t *j, const char *key, int64_t number)
{
    if (number != 0)
        (void)dc_json_put(j, key, json_integer(number));
}

static void put_flag(json_t *j, const char *key, bool is_set)
{
    if (is_set)
        (void)dc_json_put(j, key, json_true());
}

static void put_changed_blocks(json_t *j, enum dc_changed_blocks value)
{
    if (value != DC_CHANGES_EXACT)
        (void)put_text(j, "changedBlocks", dc_changed_blocks_name(value));
}

static bool put_parameters(json_t *j, const struct dc_parameters *p)
{
    put_number(j, "sizeStep", (int64_t)p->size_step);
    put_flag(j, "lossy", p->restores == DC_RESTORES_LOSSY);
    put_flag(j, "fromArchive", p->restores == DC_RESTORES_ARCHIVE);
    put_flag(j, "reportsUsedSize", p->reports_used_size);
    put_number(j, "snapshotLimit", (int64_t)p->snapshot_limit);
    put_flag(j, "noSnapshots", p->no_snapshots);
    put_flag(j, "failsReadOnly", p->fails_read_only);
    put_changed_blocks(j, p->changed_blocks);
    return put_text(j, "pool", p->pool) && put_text(j, "directory", p->directory) &&
           put_text(j, "viewOf", p->view_of) && put_text(j, "parent", p->parent);
}

static void read_parameters(const json_t *j, struct dc_parameters *ret)
{
    (void)snprintf(ret->pool, sizeof ret->pool, "%s", dc_json_text_or_empty(j, "pool"));
    ret->size_step = (uint64_t)DC_MAX(dc_json_int(j, "sizeStep"), (int64_t)0);
    (void)snprintf(ret->directory, sizeof ret->directory, "%s",
                   dc_json_text_or_empty(j, "directory"));
    (void)snprintf(ret->parent, sizeof ret->parent, "%s", dc_json_text_or_empty(j, "parent"));
    if (dc_json_bool(j, "lossy"))
        ret->restores = DC_RESTORES_LOSSY;
    if (dc_json_bool(j, "fromArchive"))
        ret->restores = DC_RESTORES_ARCHIVE;
    (void)snprintf(ret->view_of, sizeof ret->view_of, "%s", dc_json_text_or_empty(j, "viewOf"));
    ret->reports_used_size = dc_json_bool(j, "reportsUsedSize");
    ret->snapshot_limit = (uint64_t)DC_MAX(dc_json_int(j, "snapshotLimit"), (int64_t)0);
    ret->no_snapshots = dc_json_bool(j, "noSnapshots");
    ret->fails_read_only = dc_json_bool(j, "failsReadOnly");
    (void)dc_changed_blocks_parse(dc_json_text_or_empty(j, "changedBlocks"),
                                  &ret->changed_blocks);
}

static bool put_network_disk(json_t *j, const struct dc_volume *v)
{
    for (size_t i = 0; i < DC_DELAYS; i++)
        put_number(j, dc_delay_names[i], (int64_t)v->parameters.delay_ms[i]);
    put_flag(j, "singleNode", v->parameters.single_node);
    put_flag(j, "ownsSnapshots", v->parameters.owns_snapshots);
    put_flag(j, "lostSource", v->lost_source);
    put_number(j, "restoredMs", v->restored_ms);
    return put_text(j, "zone", v->zone);
}

static void read_network_disk(const json_t *j, struct dc_volume *v)
{
    for (size_t i = 0; i < DC_DELAYS; i++)
        v->parameters.delay_ms[i] =
            (uint64_t)DC_MAX(dc_json_int(j, dc_delay_names[i]), (int64_t)0);
    v->parameters.single_node = dc_json_bool(j, "singleNode");
    v->parameters.owns_snapshots = dc_json_bool(j, "ownsSnapshots");
    (void)snprintf(v->zone, sizeof v->zone, "%s", dc_json_text_or_empty(j, "zone"));
    v->lost_source = dc_json_bool(j, "lostSource");
    v->restored_ms = dc_json_int(j, "restoredMs");
}

char *dc_volume_encode(const struct dc_volume *v)
{
    dc_autojson json_t *j = json_pack(
        "{si ss ss sI sI ss ss ss sb}", "version", VERSION, "id", v->id, "name", v->name,
        "size", (json_int_t)v->size, "capacity", (json_int_t)v->capacity, "fs", v->fs,
        "formatting", v->formatting, "source", v->source, "grow", v->grow);

    return j && put_parameters(j, &v->parameters) && put_network_disk(j, v) ? dc_json_text(j)
                                                                            : NULL;
}

/* Copies a JSON string into a buffer. Returns false if it is missing or too long. */
static bool read_text_member(const json_t *j, const char *key, char *ret, size_t size)
{
    const char *s = dc_json_str(j, key);

    return s && (size_t)snprintf(ret, size, "%s", s) < size;
}

static int parse_record(const char *text, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, err) != 0)
        return -1;
    if (dc_json_int(j, "version") != VERSION)
        return dc_fail(err, DC_CORRUPT, 0, "version is %lld, expected %d",
                       (long long)dc_json_int(j, "version"), VERSION);
    *ret = dc_steal(j);
    return 0;
}

int dc_volume_decode(const char *text, struct dc_volume *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_volume v = {0};

    if (parse_record(text, &j, err) != 0)
        return dc_wrap(err, "meta.json");
    int64_t size = dc_json_int(j, "size"), capacity = dc_json_int(j, "capacity");
    if (!read_text_member(j, "id", v.id, sizeof v.id) ||
        !read_text_member(j, "name", v.name, sizeof v.name) ||
        !read_text_member(j, "fs", v.fs, sizeof v.fs) ||
        !read_text_member(j, "formatting", v.formatting, sizeof v.formatting) || size <= 0 ||
        capacity <= 0)
        return dc_fail(err, DC_CORRUPT, 0, "meta.json: a member is missing or out of range");
    v.size = (uint64_t)size;
    v.capacity = (uint64_t)capacity;
    /* Optional, because records from before snapshot support lack these members. */
    (void)snprintf(v.source, sizeof v.source, "%s", dc_json_text_or_empty(j, "source"));
    v.grow = dc_json_bool(j, "grow");
    read_parameters(j, &v.parameters);
    read_network_disk(j, &v);
    *ret = v;
    return 0;
}

/* --- Snapshots --- */

char *dc_snapshot_encode(const struct dc_snapshot *s)
{
    dc_autojson json_t *j =
        json_pack("{si ss ss ss ss sI sI sI ss ss}", "version", VERSION, "id", s->id, "name",
                  s->name, "volume", s->volume, "group", s->group, "size", (json_int_t)s->size,
                  "capacity", (json_int_t)s->capacity, "takenNs", (json_int_t)s->taken_ns, "fs",
                  s->fs, "formatting", s->formatting);

    if (!j || !put_text(j, "pool", s->pool))
        return NULL;
    put_number(j, "readyMs", s->ready_ms);
    put_number(j, "usedBytes", s->used_bytes);
    put_changed_blocks(j, s->changed_blocks);
    return dc_json_text(j);
}

int dc_snapshot_decode(const char *text, struct dc_snapshot *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_snapshot s = {0};

    if (parse_record(text, &j, err) != 0)
        return dc_wrap(err, "meta.json");
    int64_t size = dc_json_int(j, "size"), capacity = dc_json_int(j, "capacity");
    s.taken_ns = dc_json_int(j, "takenNs");
    if (!read_text_member(j, "id", s.id, sizeof s.id) ||
        !read_text_member(j, "name", s.name, sizeof s.name) ||
        !read_text_member(j, "volume", s.volume, sizeof s.volume) ||
        !read_text_member(j, "group", s.group, sizeof s.group) ||
        !read_text_member(j, "fs", s.fs, sizeof s.fs) ||
        !read_text_member(j, "formatting", s.formatting, sizeof s.formatting) || size <= 0 ||
        capacity <= 0 || s.taken_ns <= 0)
        return dc_fail(err, DC_CORRUPT, 0, "meta.json: a member is missing or out of range");
    s.used_bytes = dc_json_int(j, "usedBytes");
    s.ready_ms = dc_json_int(j, "readyMs");
    (void)dc_changed_blocks_parse(dc_json_text_or_empty(j, "changedBlocks"), &s.changed_blocks);
    s.size = (uint64_t)size;
    s.capacity = (uint64_t)capacity;
    (void)snprintf(s.pool, sizeof s.pool, "%s", dc_json_text_or_empty(j, "pool"));
    *ret = s;
    return 0;
}

char *dc_group_encode(const struct dc_group *g)
{
    dc_autojson json_t *j =
        json_pack("{si ss ss sI s[]}", "version", VERSION, "id", g->id, "name", g->name,
                  "takenNs", (json_int_t)g->taken_ns, "members");

    if (!j)
        return NULL;
    for (size_t i = 0; i < g->n; i++)
        if (json_array_append_new(
                json_object_get(j, "members"),
                json_pack("{ss ss}", "volume", g->volumes[i], "snapshot", g->members[i])) != 0)
            return NULL;
    return dc_json_text(j);
}

int dc_group_decode(const char *text, struct dc_group *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_group g = {0};
    const json_t *item;
    size_t i;

    if (parse_record(text, &j, err) != 0)
        return dc_wrap(err, "meta.json");
    g.taken_ns = dc_json_int(j, "takenNs");
    g.n = json_array_size(json_object_get(j, "members"));
    if (!read_text_member(j, "id", g.id, sizeof g.id) ||
        !read_text_member(j, "name", g.name, sizeof g.name) || g.taken_ns <= 0 || g.n == 0 ||
        g.n > DC_GROUP_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "meta.json: a member is missing or out of range");
    json_array_foreach (json_object_get(j, "members"), i, item)
        if (!read_text_member(item, "volume", g.volumes[i], sizeof g.volumes[i]) ||
            !read_text_member(item, "snapshot", g.members[i], sizeof g.members[i]))
            return dc_fail(err, DC_CORRUPT, 0, "meta.json: a snapshot of a group is missing");
    *ret = g;
    return 0;
}

/* --- Staging and target paths --- */

static void clear_location(struct dc_csi_location *place)
{
    free(place->path);
    *place = (struct dc_csi_location){0};
}

void dc_locations_free(struct dc_locations *p)
{
    clear_location(&p->staged);
    for (size_t i = 0; i < p->n; i++)
        clear_location(&p->published[i]);
    free(p->published);
    *p = (struct dc_locations){0};
}

struct dc_csi_location *dc_locations_at(const struct dc_locations *p, const char *path)
{
    for (size_t i = 0; i < p->n; i++)
        if (strcmp(p->published[i].path, path) == 0)
            return &p->published[i];
    return NULL;
}

int dc_locations_add(struct dc_locations *p, const struct dc_csi_location *place,
                     struct dc_err *err)
{
    if (p->n >= DC_LOCATIONS_MAX)
        return dc_fail(err, DC_EXHAUSTED, 0, "the volume has %d targets on this node already",
                       DC_LOCATIONS_MAX);
    p->published = dc_xreallocarray(p->published, p->n + 1, sizeof *p->published);
    p->published[p->n] = *place;
    p->published[p->n++].path = dc_xstrdup(place->path);
    return 0;
}

void dc_locations_drop(struct dc_locations *p, const char *path)
{
    struct dc_csi_location *place = dc_locations_at(p, path);

    if (!place)
        return;
    clear_location(place);
    *place = p->published[--p->n];
}

void dc_locations_stage(struct dc_locations *p, const struct dc_csi_location *place)
{
    struct dc_csi_location copy = {0};

    if (place) {
        copy = *place;
        copy.path = dc_xstrdup(place->path);
    }
    clear_location(&p->staged);
    p->staged = copy;
}

static json_t *encode_location(const struct dc_csi_location *place)
{
    return json_pack("{ss sb sb sb ss}", "path", place->path, "block", place->block, "readonly",
                     place->readonly, "manyTargets", place->many_targets, "capability",
                     place->cap);
}

char *dc_locations_encode(const struct dc_locations *p, const char *boot_id)
{
    dc_autojson json_t *j =
        json_pack("{si ss s[]}", "version", VERSION, "boot", boot_id, "published");

    if (!j)
        return NULL;
    if (p->staged.path && json_object_set_new(j, "staged", encode_location(&p->staged)) != 0)
        return NULL;
    for (size_t i = 0; i < p->n; i++)
        if (json_array_append_new(json_object_get(j, "published"),
                                  encode_location(&p->published[i])) != 0)
            return NULL;
    return dc_json_text(j);
}

/* Parses one location. `ret->path` points into `j`. */
static int read_location(const json_t *j, struct dc_csi_location *ret, struct dc_err *err)
{
    struct dc_csi_location place = {
        .path = (char *)(uintptr_t)dc_json_str(j, "path"), /* Never modified. */
        .block = dc_json_bool(j, "block"),
        .readonly = dc_json_bool(j, "readonly"),
        .many_targets = dc_json_bool(j, "manyTargets"),
    };

    if (!place.path || !read_text_member(j, "capability", place.cap, sizeof place.cap))
        return dc_fail(err, DC_CORRUPT, 0, "places.json: a member is missing");
    *ret = place;
    return 0;
}

static int read_locations(const json_t *j, struct dc_locations *p, struct dc_err *err)
{
    const json_t *staged = json_object_get(j, "staged"), *item;
    struct dc_csi_location place;
    size_t i;

    if (staged) {
        if (read_location(staged, &place, err) != 0)
            return -1;
        dc_locations_stage(p, &place);
    }
    json_array_foreach (json_object_get(j, "published"), i, item)
        if (read_location(item, &place, err) != 0 || dc_locations_add(p, &place, err) != 0)
            return -1;
    return 0;
}

int dc_locations_decode(const char *text, const char *boot_id, struct dc_locations *ret,
                        struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_locations p = {0};

    if (parse_record(text, &j, err) != 0)
        return dc_wrap(err, "places.json");
    if (dc_json_text_is(j, "boot", boot_id) && read_locations(j, &p, err) != 0) {
        dc_locations_free(&p);
        return -1;
    }
    *ret = p;
    return 0;
}
