// SPDX-License-Identifier: Apache-2.0
/*
 * claims/class_secrets.c - Secrets that the parameters of storage and snapshot classes name.
 *
 * Their names may be templates, which csi-provisioner and snapshot-controller fill in from the claim or
 * the snapshot that they see: a hidden one, where we make it. external-provisioner v6, getSecretReference();
 * external-snapshotter v8, GetSecretReference().
 */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "claims/clone.h"
#include "claims/observe.h"

#define SNAPSHOTTER      "csi.storage.k8s.io/snapshotter-secret-"
#define SNAPSHOTTER_LIST "csi.storage.k8s.io/snapshotter-list-secret-"

static const char *get_parameter(const json_t *class, const char *prefix, const char *what)
{
    char key[64];

    (void)snprintf(key, sizeof key, "%s%s", prefix, what);
    const char *text =
        json_string_value(json_object_get(json_object_get(class, "parameters"), key));
    return text ? text : "";
}

bool dc_class_names_snapshot(const json_t *class)
{
    return strstr(get_parameter(class, SNAPSHOTTER, "name"), "${") ||
           strstr(get_parameter(class, SNAPSHOTTER, "namespace"), "${");
}

bool dc_class_snapshotter(const json_t *class, const char **ret_name, const char **ret_ns)
{
    *ret_name = get_parameter(class, SNAPSHOTTER, "name");
    *ret_ns = get_parameter(class, SNAPSHOTTER, "namespace");
    return (*ret_name)[0] && (*ret_ns)[0];
}

bool dc_class_lists_with_secret(const json_t *class)
{
    return get_parameter(class, SNAPSHOTTER_LIST, "name")[0] != '\0';
}
