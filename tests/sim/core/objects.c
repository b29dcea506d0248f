// SPDX-License-Identifier: Apache-2.0
/* sim/core/objects.c - convenience functions on top of sim_send(), sim_get() and sim_next(). */
#include <string.h>

#include "sim/core/core.h"

const json_t *sim_latest(const json_t *object)
{
    if (!object)
        return NULL;
    const json_t *now = sim_get(sim_kind(object), sim_namespace(object), sim_name(object));
    return now && dc_json_is_same_object(now, object) ? now : NULL;
}

size_t sim_count(int kind, const char *ns)
{
    size_t n = 0;

    sim_each (o, kind, ns)
        n++;
    return n;
}

bool sim_has_finalizer(const json_t *object, const char *finalizer)
{
    return sim_contains(dc_json_at(object, "metadata.finalizers"), finalizer);
}

bool sim_is_owned_by(const json_t *object, const json_t *owner)
{
    return owner &&
           dc_json_find(dc_json_at(object, "metadata.ownerReferences"), "uid", sim_uid(owner));
}

const char *sim_owner_reference(const json_t *controller)
{
    return sim_text("{apiVersion: %s, kind: %s, name: '%s', uid: '%s', controller: true, "
                    "blockOwnerDeletion: true}",
                    dc_json_str(controller, "apiVersion"), dc_json_str(controller, "kind"),
                    sim_name(controller), sim_uid(controller));
}

int64_t sim_events(const json_t *object, const char *reason)
{
    int64_t n = 0;

    sim_each (event, DC_KUBE_EVENT, sim_namespace(object))
        if (dc_json_text_is(event, "reason", reason) &&
            dc_json_text_is(event, "involvedObject.uid", sim_uid(object)))
            n += dc_json_int(event, "count");
    return n;
}

static const json_t *send_or_fail(const struct sim_request *request)
{
    struct sim_reply reply = sim_send(request);

    if (reply.status >= 300)
        sim_fail("the server answers %d: %s\n  to: %s", reply.status,
                 dc_json_text_or_empty(reply.body, "message"), sim_dump(request->body));
    return reply.body;
}

const json_t *sim_create_json(const json_t *object)
{
    int kind = sim_kind(object);
    const char *ns = sim_namespace(object);
    json_t *body = sim_keep(json_deep_copy(object));

    if (ns && !sim_get(DC_KUBE_NAMESPACE, NULL, ns))
        sim_create("{kind: Namespace, metadata: {name: '%s'}}", ns);
    if (!json_object_get(body, "apiVersion"))
        sim_put(body, "apiVersion", json_string(sim_kind_info(kind)->api_version));
    return send_or_fail(
        &(struct sim_request){.verb = DC_KUBE_CREATE, .kind = kind, .ns = ns, .body = body});
}

static const json_t *create_all(const json_t *documents)
{
    const json_t *last = NULL;

    for (size_t i = 0; i < json_array_size(documents); i++)
        last = sim_create_json(json_array_get(documents, i));
    return last;
}

const json_t *sim_create(const char *format, ...)
{
    SIM_FORMAT(text, format);
    return create_all(sim_documents(text));
}

const json_t *sim_create_file(const char *path)
{
    return create_all(sim_documents_in(path));
}

static struct sim_request build_request_for(enum dc_kube_verb verb, const json_t *object,
                                            const json_t *body)
{
    return (struct sim_request){.verb = verb,
                                .kind = sim_kind(object),
                                .ns = sim_namespace(object),
                                .name = sim_name(object),
                                .body = body};
}

const json_t *sim_patch(const json_t *object, const char *format, ...)
{
    SIM_FORMAT(text, format);
    struct sim_request request =
        build_request_for(DC_KUBE_MERGE_PATCH, object, sim_yaml("%s", text));

    return send_or_fail(&request);
}

const json_t *sim_patch_status(const json_t *object, const char *format, ...)
{
    SIM_FORMAT(text, format);
    json_t *patch = sim_yaml("%s", text);

    if (!json_object_get(patch, "status"))
        patch = sim_keep(json_pack("{sO}", "status", patch));
    struct sim_request request = build_request_for(DC_KUBE_MERGE_PATCH, object, patch);
    request.subresource = "status";
    return send_or_fail(&request);
}

void sim_set_finalizer(const json_t *object, const char *finalizer, bool present)
{
    object = sim_latest(object);
    if (!object || sim_has_finalizer(object, finalizer) == present)
        return;
    const json_t *old = dc_json_at(object, "metadata.finalizers");
    json_t *all = json_array();

    for (size_t i = 0; i < json_array_size(old); i++)
        if (strcmp(json_string_value(json_array_get(old, i)), finalizer) != 0)
            json_array_append(all, json_array_get(old, i));
    if (present)
        json_array_append_new(all, json_string(finalizer));
    struct sim_request request =
        build_request_for(DC_KUBE_MERGE_PATCH, object,
                          sim_keep(json_pack("{s{so}}", "metadata", "finalizers", all)));
    send_or_fail(&request);
}

void sim_delete_by(const json_t *object, const json_t *options)
{
    struct sim_request request = build_request_for(DC_KUBE_DELETE, object, options);

    if (sim_latest(object))
        send_or_fail(&request);
}

void sim_delete_with(const json_t *object, enum dc_kube_propagation propagation)
{
    static const char *const policies[] = {[DC_KUBE_BACKGROUND] = "Background",
                                           [DC_KUBE_FOREGROUND] = "Foreground",
                                           [DC_KUBE_ORPHAN] = "Orphan"};

    if (object)
        sim_delete_by(object, sim_yaml("{propagationPolicy: %s}", policies[propagation]));
}

void sim_delete(const json_t *object)
{
    sim_delete_with(object, DC_KUBE_BACKGROUND);
}
