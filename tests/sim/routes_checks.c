// SPDX-License-Identifier: Apache-2.0
/*
 * sim/routes_checks.c - users who write to their PVCs, and the checks of their data. What they
 * have written is recorded here, so it is still known after a restore of etcd.
 */
#include <string.h>

#include "base/num.h"
#include "sim/routes.h"

#define FIRST_WRITE_MS (2 * SIM_SECOND)

/* A user's PVC or VolumeSnapshot. */
struct tracked {
    const json_t *object;
    const char *expected, *alternative;
    /* The user's data and its volume. Both are NULL before the first write. */
    const char *data, *handle;
    bool write_scheduled, may_be_lost;
};

static struct tracked tracked[16];
static size_t n_tracked;

static bool is_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

static const char *describe_object(const json_t *object)
{
    return sim_text("%s %s/%s", dc_json_str(object, "kind"),
                    dc_json_text_or_empty(object, "metadata.namespace"), sim_name(object));
}

static struct tracked *find_tracked(const char *uid)
{
    for (size_t i = 0; i < n_tracked; i++)
        if (is_same(sim_uid(tracked[i].object), uid))
            return &tracked[i];
    return NULL;
}

static struct tracked *get_tracked(const json_t *object)
{
    struct tracked *t = find_tracked(sim_uid(object));

    sim_require(t, "%s is not tracked", describe_object(object));
    return t;
}

static void add_tracked(struct tracked t)
{
    sim_require(n_tracked < DC_LEN(tracked), "too many objects are tracked");
    tracked[n_tracked++] = t;
}

const json_t *track_claim(const json_t *claim, const char *content)
{
    add_tracked((struct tracked){.object = claim, .expected = content});
    return claim;
}

void track_snapshot(const json_t *snapshot)
{
    add_tracked((struct tracked){
        .object = snapshot, .data = sim_content(snapshot), .handle = sim_get_handle(snapshot)});
}

void allow_content(const json_t *claim, const char *content)
{
    get_tracked(claim)->alternative = content;
}

void allow_loss(const json_t *object)
{
    get_tracked(object)->may_be_lost = true;
}

bool is_tracked(const json_t *object)
{
    return find_tracked(sim_uid(object)) != NULL;
}

bool has_user_written(const json_t *claim)
{
    return get_tracked(claim)->data != NULL;
}

/* --- After every change --- */

static bool is_usable(const struct tracked *t)
{
    return !t->may_be_lost && is_bound(t->object) &&
           !dc_json_is_deleting(sim_latest(t->object));
}

static void check_data_kept(const struct tracked *t)
{
    const char *content = sim_content_at(t->handle);

    sim_require(is_same(content, t->data), "data lost: the data of %s in %s was %s",
                describe_object(t->object), sim_get_location(t->handle),
                content ? "overwritten" : "deleted");
}

static void check_content(const struct tracked *t)
{
    const char *content = sim_content(t->object);

    if (is_same(content, t->data) || is_same(content, t->expected) ||
        is_same(content, t->alternative))
        return;
    for (size_t i = 0; i < n_tracked; i++)
        sim_require(!is_same(content, tracked[i].data), "data exposed: %s shows the data of %s",
                    describe_object(t->object), describe_object(tracked[i].object));
    sim_fail("wrong content: %s is Bound with '%s' instead of '%s'", describe_object(t->object),
             content ? content : "(deleted storage)", t->expected);
}

static void check_all_data(void)
{
    for (const struct tracked *t = tracked; t < tracked + n_tracked; t++) {
        if (t->data && !t->may_be_lost)
            check_data_kept(t);
        if (is_usable(t))
            check_content(t);
    }
}

static void check_directory(const struct tracked *t)
{
    const char *location = sim_get_location(t->handle);

    sim_each (ns, DC_KUBE_NAMESPACE, NULL)
        sim_require(is_same(sim_name(ns), sim_namespace(t->object)) ||
                        !strstr(location, sim_text("/%s/", sim_name(ns))),
                    "data exposed: %s is stored in another namespace's directory, %s",
                    describe_object(t->object), location);
}

static void write_user_data(void *arg)
{
    struct tracked *t = arg;

    t->write_scheduled = false;
    if (!is_usable(t))
        return;
    t->handle = sim_get_handle(t->object);
    t->data = sim_text("user data %d", (int)(t - tracked));
    check_directory(t);
    sim_set_content(t->object, t->data);
}

static void note_change(const struct sim_change *change)
{
    if (change->kind != DC_KUBE_PVC && change->kind != DC_KUBE_PV)
        return;
    check_all_data();
    for (struct tracked *t = tracked; t < tracked + n_tracked; t++) {
        sim_require(t->may_be_lost ||
                        !dc_json_text_is(sim_latest(t->object), "status.phase", "Lost"),
                    "data lost: %s is Lost", describe_object(t->object));
        if (!t->data && !t->write_scheduled && is_usable(t)) {
            t->write_scheduled = true;
            sim_after(FIRST_WRITE_MS, write_user_data, t);
        }
    }
}

static void begin_run(void)
{
    n_tracked = 0;
    sim_watch_storage(check_all_data);
}

const struct sim_neighbour users = {
    .name = "users", .changed = note_change, .begin = begin_run};

/* --- At the end --- */

void check_volume_not_replaced(const json_t *claim, const char *handle)
{
    const struct tracked *t = get_tracked(claim);

    sim_require(!is_same(t->handle, handle) || !is_usable(t) ||
                    is_same(sim_content(claim), t->data),
                "volume replaced: %s is Bound to a new volume, but its user's data is in %s",
                describe_object(claim), handle);
}

void check_nothing_left(void)
{
    static const struct {
        int kind;
        const char *ns;
        const char *user_uid; /* the path to the UID of the user's object */
    } kinds[] = {{DC_KUBE_POD, HIDDEN, "metadata.uid"},
                 {DC_KUBE_PVC, NULL, "metadata.uid"},
                 {DC_KUBE_SNAPSHOT, NULL, "metadata.uid"},
                 {DC_KUBE_VOLUMEATTACHMENT, NULL, "metadata.uid"},
                 {DC_KUBE_PV, NULL, "spec.claimRef.uid"},
                 {DC_KUBE_SNAPSHOTCONTENT, NULL, "spec.volumeSnapshotRef.uid"}};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        sim_each (object, kinds[i].kind, kinds[i].ns)
            sim_require(find_tracked(dc_json_str(object, kinds[i].user_uid)), "left behind: %s",
                        describe_object(object));
    sim_require(sim_running_fills() == 0, "left behind: a running fill");
    sim_require(sim_copies("") + sim_copies(SIM_PARTIAL) == 0,
                "left behind: storage without a PV");
}
