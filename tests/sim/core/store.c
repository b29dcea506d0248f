// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/store.c - the equivalent of etcd: objects sorted by key, this run's changes by
 * resourceVersion, and selectors.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/core/core.h"
#include "sim/etcd.h"

struct item {
    const char *ns, *name; /* `ns` is "" for cluster-scoped objects. */
    const json_t *object;
};

struct shelf {
    struct item *items;
    size_t n, cap;
    const json_t *crd;
};

static struct shelf shelves[SIM_KINDS], saved[SIM_KINDS], backup[SIM_KINDS];
static bool custom[SIM_KINDS];
static struct sim_record *history;
static size_t history_n, history_cap;
static uint64_t saved_version;

static void *make_room(void *items, size_t *cap, size_t n, size_t size)
{
    if (n < *cap)
        return items;
    *cap = 2 * n + 16;
    items = reallocarray(items, *cap, size);
    sim_require(items, "out of memory");
    return items;
}

static int compare_key(const struct item *item, const char *ns, const char *name)
{
    int order = strcmp(item->ns, ns ? ns : "");

    return order != 0 ? order : strcmp(item->name, name);
}

/* Returns the index of the first object that does not sort before this key. */
static size_t find_place(const struct shelf *shelf, const char *ns, const char *name)
{
    size_t low = 0, high = shelf->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (compare_key(&shelf->items[middle], ns, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const json_t *sim_get(int kind, const char *ns, const char *name)
{
    const struct shelf *shelf = &shelves[kind];
    size_t at = name ? find_place(shelf, ns, name) : shelf->n;

    return at < shelf->n && compare_key(&shelf->items[at], ns, name) == 0
               ? shelf->items[at].object
               : NULL;
}

const json_t *sim_next(int kind, const char *ns, const json_t *after)
{
    const struct shelf *shelf = &shelves[kind];
    const char *from = after ? sim_namespace(after) : ns, *name = after ? sim_name(after) : "";
    size_t at = find_place(shelf, from, name);

    if (at < shelf->n && compare_key(&shelf->items[at], from, name) == 0)
        at++;
    if (at == shelf->n || (ns && strcmp(shelf->items[at].ns, ns) != 0))
        return NULL;
    return shelf->items[at].object;
}

/* --- Changes --- */

uint64_t sim_version(void)
{
    return saved_version + history_n;
}

const struct sim_record *sim_record(uint64_t version)
{
    return version > saved_version && version <= sim_version()
               ? &history[version - saved_version - 1]
               : NULL;
}

static void update_shelf(struct shelf *shelf, const json_t *before, const json_t *after)
{
    const json_t *object = after ? after : before;
    const struct item item = {dc_json_text_or_empty(object, "metadata.namespace"),
                              sim_name(object), object};
    size_t at = find_place(shelf, item.ns, item.name);

    shelf->items = make_room(shelf->items, &shelf->cap, shelf->n, sizeof item);
    if (!before)
        memmove(shelf->items + at + 1, shelf->items + at, (shelf->n++ - at) * sizeof item);
    if (after)
        shelf->items[at] = item;
    else
        memmove(shelf->items + at, shelf->items + at + 1, (--shelf->n - at) * sizeof item);
}

void sim_commit(int kind, const json_t *before, json_t *after)
{
    const struct sim_change change = {kind, before, after, sim_run.actor};
    int defined = kind == DC_KUBE_CRD ? sim_kind_of_crd(after ? after : before) : -1;

    history = make_room(history, &history_cap, history_n, sizeof *history);
    history[history_n++] = (struct sim_record){change, sim_now()};
    if (after)
        sim_put(after, "metadata.resourceVersion", json_sprintf("%" PRIu64, sim_version()));
    update_shelf(&shelves[kind], before, after);
    if (defined >= 0) {
        custom[defined] = true;
        shelves[defined].crd = after;
    }
    sim_wire_changed(&change);
    sim_tell_change(&change);
}

static void copy_shelves(struct shelf *to, const struct shelf *from)
{
    for (int kind = 0; kind < SIM_KINDS; kind++, to++, from++) {
        if (from->n > 0) {
            to->items = make_room(to->items, &to->cap, from->n, sizeof *to->items);
            memcpy(to->items, from->items, from->n * sizeof *to->items);
        }
        to->n = from->n;
        to->crd = from->crd;
    }
}

void sim_store_save(void)
{
    saved_version = sim_version();
    copy_shelves(saved, shelves);
    history_n = 0;
}

void sim_store_restore(void)
{
    copy_shelves(shelves, saved);
    history_n = 0;
}

void sim_save_etcd(void)
{
    sim_note("etcd is saved");
    copy_shelves(backup, shelves);
}

void sim_restore_etcd(void)
{
    json_t *pods = sim_keep(json_array()), *pod;
    size_t i;

    sim_require(!sim_runtime(), "stop the controller before etcd is restored");
    sim_note("etcd is restored");
    sim_each (running, DC_KUBE_POD, NULL)
        json_array_append(pods, (json_t *)running);
    copy_shelves(shelves, backup);
    json_array_foreach (pods, i, pod)
        if (!sim_latest(pod))
            sim_tell_change(&(struct sim_change){DC_KUBE_POD, pod, NULL, sim_run.actor});
    sim_each (restored, DC_KUBE_POD, NULL)
        if (!dc_json_find(pods, "metadata.uid", sim_uid(restored)))
            sim_patch_status(restored, "{phase: Pending, podIP: null, conditions: null, "
                                       "containerStatuses: null}");
    /* A deletion makes every neighbour, including the garbage collector, check all objects. */
    sim_delete(sim_create("{kind: Secret, metadata: {namespace: default, name: restored}}"));
}

bool sim_is_custom(int kind)
{
    return custom[kind];
}

const json_t *sim_crd(int kind)
{
    return shelves[kind].crd;
}

int sim_kind_of_crd(const json_t *crd)
{
    for (int kind = 0; kind < SIM_KINDS; kind++)
        if (dc_json_text_is(crd, "spec.group", sim_kind_info(kind)->group) &&
            dc_json_text_is(crd, "spec.names.plural", sim_kind_info(kind)->plural))
            return kind;
    return -1;
}

/* --- Selectors: apimachinery, pkg/labels/selector.go and pkg/fields/selector.go --- */

/* `values` is a comma-separated list. */
static bool is_among(const char *value, char *values)
{
    for (char *one = strsep(&values, ",)"); value && values; one = strsep(&values, ",)"))
        if (strcmp(one + strspn(one, " "), value) == 0)
            return true;
    return false;
}

static bool meets_term(const json_t *object, char *term, bool label)
{
    term += strspn(term, " ");
    if (term[0] == '!')
        return !dc_json_label(object, term + 1);
    size_t len = strcspn(term, "!= ");
    char *rest = term + len + strspn(term + len, " ");
    bool negated = rest[0] == '!' || rest[0] == 'n', bare = !rest[0];
    char *set = strchr(rest, '(');

    rest += strspn(rest, "!= ");
    term[len] = '\0';
    const char *value =
        label ? dc_json_label(object, term) : dc_json_text_or_empty(object, term);
    if (bare)
        return value != NULL;
    return (set ? is_among(value, set + 1) : value && strcmp(value, rest) == 0) != negated;
}

static bool meets_selector(const json_t *object, const char *selector, bool label)
{
    while (selector && selector[0]) {
        size_t len = strcspn(selector, ",(");

        if (selector[len] == '(')
            len = strcspn(selector, ")") + (strchr(selector, ')') != NULL);
        dc_autofree char *term = strndup(selector, len);
        if (!meets_term(object, term, label))
            return false;
        selector += len + (selector[len] == ',');
    }
    return true;
}

bool sim_is_selected(const json_t *object, const struct sim_request *request)
{
    return object &&
           (!request->ns || dc_json_text_is(object, "metadata.namespace", request->ns)) &&
           meets_selector(object, request->label_selector, true) &&
           meets_selector(object, request->field_selector, false);
}

static bool meets_expression(const json_t *object, const json_t *expression)
{
    const char *value = dc_json_label(object, dc_json_text_or_empty(expression, "key"));
    bool among = sim_contains(json_object_get(expression, "values"), value);

    if (dc_json_text_is(expression, "operator", "In"))
        return among;
    if (dc_json_text_is(expression, "operator", "NotIn"))
        return !among;
    return dc_json_text_is(expression, "operator", "Exists") == (value != NULL);
}

bool sim_matches(const json_t *label_selector, const json_t *object)
{
    const json_t *labels = dc_json_at(object, "metadata.labels");
    const char *key;
    json_t *value;
    size_t i;

    json_object_foreach (json_object_get(label_selector, "matchLabels"), key, value)
        if (!json_equal(value, json_object_get(labels, key)))
            return false;
    json_array_foreach (json_object_get(label_selector, "matchExpressions"), i, value)
        if (!meets_expression(object, value))
            return false;
    return true;
}

json_t *sim_metadata_of(const json_t *object)
{
    return sim_keep(json_pack("{ss ss sO}", "kind", "PartialObjectMetadata", "apiVersion",
                              "meta.k8s.io/v1", "metadata",
                              json_object_get(object, "metadata")));
}
