// SPDX-License-Identifier: Apache-2.0
/* runtime/frame/listed_pods.c - shortens a pod's text before parsing it. */
#include "runtime/frame/listed_pods.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "kube/parse_object.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/reader_names.h"

#define PODS_MAX 20000

static struct dc_json_span get_spec_member(struct dc_json_span pod, const char *key)
{
    return dc_span_member(dc_span_member(pod, "spec"), key);
}

/* Empties an array in the pod's spec. Returns the new length of the text. */
static size_t empty_array(char *text, size_t len, const char *key)
{
    const struct dc_json_span array = get_spec_member((struct dc_json_span){text, len}, key);

    if (!array.at || array.at[0] != '[')
        return len;
    const size_t first = (size_t)(array.at - text), last = first + array.len - 1;
    memmove(text + first + 1, text + last, len - last);
    return len - (last - first - 1);
}

static bool add_containers(json_t *pod, struct dc_json_span containers)
{
    json_t *to = dc_json_at(pod, "spec.containers");

    for (struct dc_json_span each = {0}; dc_span_next(containers, &each);) {
        const struct dc_json_span resources = dc_span_member(each, "resources");
        json_t *container =
            json_pack("{so}", "name", dc_span_parse(dc_span_member(each, "name")));

        if (json_array_append_new(to, container) != 0 ||
            (resources.at && !dc_json_put(container, "resources", dc_span_parse(resources))))
            return false;
    }
    return true;
}

/* Only the full text tells whether a container can write, so the cache's parser decides. */
static int mark_reader(json_t *pod, struct dc_json_span text, struct dc_err *err)
{
    dc_autojson json_t *cached = NULL;

    if (!dc_starts_with(dc_name(pod), DC_READER_PREFIX))
        return 0;
    if (dc_read_pod(NULL, text, &cached, err) != 0)
        return -1;
    if (dc_get_reader_anchor(cached))
        dc_json_put(json_object_get(pod, "spec"), "isReader", json_true());
    return 0;
}

static void add_read_only_claims(json_t *pod, struct dc_json_span text)
{
    dc_autojson json_t *names = dc_list_read_only_claims(text);

    if (json_array_size(names) > 0)
        dc_json_put(json_object_get(pod, "spec"), "readOnlyClaims", dc_steal(names));
}

static int read_any_pod(const void *arg, struct dc_json_span text, json_t **ret,
                        struct dc_err *err)
{
    static const char *const lists[] = {"containers", "initContainers", "ephemeralContainers"};
    dc_autofree char *brief = dc_xmalloc(text.len);
    dc_autojson json_t *pod = NULL;
    size_t len = text.len;

    (void)arg;
    memcpy(brief, text.at, len);
    for (size_t i = 0; i < DC_LEN(lists); i++)
        len = empty_array(brief, len, lists[i]);
    if (dc_kube_parse(brief, len, &pod, err) != 0 || mark_reader(pod, text, err) != 0)
        return -1;
    if (!add_containers(pod, get_spec_member(text, "containers")))
        return dc_fail(err, DC_UNAVAILABLE, 0, "cannot parse a pod");
    add_read_only_claims(pod, text);
    *ret = dc_steal(pod);
    return 0;
}

static int read_pod_with_claims(const void *arg, struct dc_json_span text, json_t **ret,
                                struct dc_err *err)
{
    const struct dc_json_span volumes = get_spec_member(text, "volumes");

    for (struct dc_json_span volume = {0}; dc_span_next(volumes, &volume);)
        if (dc_span_member(volume, "persistentVolumeClaim").at ||
            dc_span_member(volume, "ephemeral").at)
            return read_any_pod(arg, text, ret, err);
    *ret = NULL;
    return 0;
}

const struct dc_kube_reader dc_all_pods = {read_any_pod, NULL};
const struct dc_kube_reader dc_pods_with_claims = {read_pod_with_claims, NULL};

void dc_list_pods(struct dc_outcome *out, const char *ns, const struct dc_kube_reader *reader)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {DC_KUBE_POD, ns, NULL, NULL},
                                         .limit = PODS_MAX,
                                         .reader = reader};

    dc_add_request(out, &list, NULL);
}

const json_t *dc_get_listed_pods(const struct dc_answer *answer)
{
    return answer->answer == DC_KUBE_DONE &&
                   !dc_json_text_or_empty(answer->body, "metadata.continue")[0]
               ? json_object_get(answer->body, "items")
               : NULL;
}
