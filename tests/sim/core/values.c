// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/values.c - strings and JSON that live until the run ends, YAML with anchors, and the
 * table of kinds.
 */
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/text/buf.h"
#include "sim/core/core.h"

/* Arrays of the values that last for all runs, and for this run. */
static json_t *for_good, *of_run;

json_t *sim_keep(json_t *value)
{
    if (!of_run)
        of_run = json_array();
    if (value)
        json_array_append_new(of_run, value);
    return value;
}

void sim_keep_for_good(void)
{
    for_good = json_pack("[o*o*]", for_good, dc_steal(of_run));
}

void sim_forget_run(void)
{
    json_decref(dc_steal(of_run));
}

const char *sim_vtext(const char *format, va_list args)
{
    dc_autofree char *text = NULL;

    if (vasprintf(&text, format, args) < 0)
        abort();
    return json_string_value(sim_keep(json_string_nocheck(text)));
}

const char *sim_text(const char *format, ...)
{
    SIM_FORMAT(text, format);
    return text;
}

const char *sim_dump(const json_t *value)
{
    dc_autofree char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

    return text ? sim_text("%s", text) : "null";
}

void sim_put(json_t *object, const char *path, json_t *value)
{
    for (const char *dot = strchr(path, '.'); dot; dot = strchr(path, '.')) {
        json_t *inner = json_object_getn(object, path, (size_t)(dot - path));

        if (!json_is_object(inner) && !value)
            return;
        if (!json_is_object(inner)) {
            inner = json_object();
            json_object_setn_new(object, path, (size_t)(dot - path), inner);
        }
        object = inner;
        path = dot + 1;
    }
    if (value)
        json_object_set_new(object, path, value);
    else
        json_object_del(object, path);
}

bool sim_equal(const json_t *a, const json_t *b, const char *path)
{
    a = dc_json_at(a, path);
    b = dc_json_at(b, path);
    return a == b || json_equal(a, b);
}

bool sim_contains(const json_t *array, const char *text)
{
    for (size_t i = 0; text && i < json_array_size(array); i++) {
        const char *item = json_string_value(json_array_get(array, i));

        if (item && strcmp(item, text) == 0)
            return true;
    }
    return false;
}

/* --- YAML --- */

static json_t *convert_scalar(const yaml_node_t *node)
{
    const char *text = (const char *)node->data.scalar.value;
    json_t *typed = NULL;

    if (node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return json_string(text);
    if (!text[0] || strcmp(text, "~") == 0)
        return json_null();
    if (strchr("tfn-0123456789", text[0]))
        typed = json_loads(text, JSON_DECODE_ANY, NULL);
    return typed ? typed : json_string(text);
}

static json_t *convert_node(yaml_document_t *document, int index)
{
    const yaml_node_t *node = yaml_document_get_node(document, index);

    if (node->type == YAML_SCALAR_NODE)
        return convert_scalar(node);
    if (node->type == YAML_SEQUENCE_NODE) {
        json_t *array = json_array();

        for (const yaml_node_item_t *item = node->data.sequence.items.start;
             item < node->data.sequence.items.top; item++)
            json_array_append_new(array, convert_node(document, *item));
        return array;
    }
    json_t *object = json_object();
    for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start;
         pair < node->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = yaml_document_get_node(document, pair->key);

        sim_require(key->type == YAML_SCALAR_NODE, "YAML: a key that is no text");
        json_object_set_new(object, (const char *)key->data.scalar.value,
                            convert_node(document, pair->value));
    }
    return object;
}

static json_t *read_documents(yaml_parser_t *parser, const char *what)
{
    json_t *all = sim_keep(json_array());

    for (bool more = true; more;) {
        yaml_document_t document;

        if (!yaml_parser_load(parser, &document))
            sim_fail("YAML, line %zu, column %zu: %s, in: %s", parser->problem_mark.line + 1,
                     parser->problem_mark.column + 1, parser->problem, what);
        more = yaml_document_get_root_node(&document) != NULL;
        if (more)
            json_array_append_new(all, convert_node(&document, 1));
        yaml_document_delete(&document);
    }
    yaml_parser_delete(parser);
    return all;
}

json_t *sim_documents(const char *yaml)
{
    yaml_parser_t parser;

    yaml_parser_initialize(&parser);
    yaml_parser_set_input_string(&parser, (const unsigned char *)yaml, strlen(yaml));
    return read_documents(&parser, yaml);
}

json_t *sim_documents_in(const char *path)
{
    FILE *file = fopen(sim_text("%s/%s", DECANT_SOURCE_DIR, path), "re");
    yaml_parser_t parser;

    sim_require(file, "%s cannot be read", path);
    yaml_parser_initialize(&parser);
    yaml_parser_set_input_file(&parser, file);
    json_t *all = read_documents(&parser, path);
    (void)fclose(file);
    return all;
}

json_t *sim_yaml(const char *format, ...)
{
    SIM_FORMAT(text, format);
    return json_array_get(sim_documents(text), 0);
}

/* --- Kinds --- */

#define RBAC "rbac.authorization.k8s.io"
#define KIND(group, version, plural, kind, namespaced)                            \
    {                                                                             \
        group, plural, kind, (group)[0] ? group "/" version : version, namespaced \
    }

static const struct sim_kind kinds[SIM_KINDS] = {
#define X(name, ...) [DC_KUBE_##name] = KIND(__VA_ARGS__),
    DC_KUBE_RESOURCES(X)
#undef X
        [SIM_ROLE] = KIND(RBAC, "v1", "roles", "Role", true),
    [SIM_CLUSTERROLE] = KIND(RBAC, "v1", "clusterroles", "ClusterRole", false),
    [SIM_ROLEBINDING] = KIND(RBAC, "v1", "rolebindings", "RoleBinding", true),
    [SIM_CLUSTERROLEBINDING] =
        KIND(RBAC, "v1", "clusterrolebindings", "ClusterRoleBinding", false),
    [SIM_GROUPSNAPSHOTCONTENT] = KIND(DC_GROUP_SNAPSHOTS, "v1", "volumegroupsnapshotcontents",
                                      "VolumeGroupSnapshotContent", false),
};

const struct sim_kind *sim_kind_info(int kind)
{
    return &kinds[kind];
}

int sim_find_kind(const json_t *object)
{
    const char *name = dc_json_text_or_empty(object, "kind");

    for (int kind = 0; kind < SIM_KINDS; kind++)
        if (strcmp(kinds[kind].name, name) == 0)
            return kind;
    return -1;
}

int sim_kind(const json_t *object)
{
    int kind = sim_find_kind(object);

    sim_require(kind >= 0, "no object of a known kind: %s", sim_dump(object));
    return kind;
}
