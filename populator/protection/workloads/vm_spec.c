// SPDX-License-Identifier: Apache-2.0
/* workloads/vm_spec.c - a VM's firmware UUID, and its references to ControllerRevisions. */
#include "workloads/vm_spec.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "kube/object.h"

#define DOMAIN "spec.template.spec.domain"

/* --- The firmware UUID --- */

/* Follows CalculateLegacyUUID(), which builds a UUID of version 5 (RFC 9562). */
static json_t *derive_uuid(const char *name)
{
    static const uint8_t space[] = {0x6a, 0x1a, 0x24, 0xa1, 0x40, 0x61, 0x46, 0x07,
                                    0x8b, 0xf4, 0xa3, 0x96, 0x3d, 0x0c, 0x58, 0x95};
    static const char digits[] = "0123456789abcdef";
    struct dc_digest *digest = NULL;
    struct dc_err ignored = {0};
    char text[DC_DIGEST_TEXT];
    const bool is_hashed = dc_digest_new("sha1", &digest, &ignored) == 0 &&
                           dc_digest_add(digest, space, sizeof space, &ignored) == 0 &&
                           dc_digest_add(digest, name, strlen(name), &ignored) == 0 &&
                           dc_digest_finish(digest, text, &ignored) == 0;

    dc_digest_free(digest);
    if (!is_hashed)
        return NULL;
    const char *hex = text + strlen("sha1:");
    const char variant = digits[8 + (strchr(digits, hex[16]) - digits) % 4];

    return json_sprintf("%.8s-%.4s-5%.3s-%c%.3s-%.12s", hex, hex + 8, hex + 13, variant,
                        hex + 17, hex + 20);
}

static json_t *get_uuid(const json_t *vm)
{
    const char *uuid = dc_json_text_or_empty(vm, DOMAIN ".firmware.uuid");

    return uuid[0] ? json_string(uuid) : derive_uuid(dc_name(vm));
}

bool dc_vm_copy_uuid(json_t *vm, const json_t *from)
{
    json_t *domain = dc_json_at(vm, DOMAIN);

    if (!domain)
        return true;
    json_t *uuid = get_uuid(from);

    return dc_json_put(dc_json_object_at(domain, "firmware"), "uuid", uuid);
}

bool dc_vm_update_uuid(json_t *vm, const json_t *from)
{
    dc_autojson json_t *present = get_uuid(vm), *wanted = get_uuid(from);

    return present && (json_equal(present, wanted) || dc_vm_copy_uuid(vm, from));
}

/* --- The instance type and preference --- */

enum dc_vm_pin dc_vm_judge_pin(const json_t *vm, const char *matcher, const char *revision,
                               const json_t *labels)
{
    const json_t *wanted = json_object_get(json_object_get(vm, "spec"), matcher);
    char path[64];

    if (!dc_json_text_is(wanted, "revisionName", revision))
        return DC_VM_UNPINNED;
    if (!json_equal(json_object_get(labels, "instancetype.kubevirt.io/object-name"),
                    json_object_get(wanted, "name")))
        return DC_VM_PIN_NEEDED;
    (void)snprintf(path, sizeof path, "status.%sRef.controllerRevisionRef.name", matcher);
    return dc_json_text_is(vm, path, revision) ? DC_VM_PIN_REMOVABLE : DC_VM_PIN_UNSEEN;
}

json_t *dc_vm_build_unpin_patch(const json_t *vm, const char *matcher)
{
    return json_pack("{s{ss} s{s{sn}}}", "metadata", "uid", dc_uid(vm), "spec", matcher,
                     "revisionName");
}
