// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/storage_classes.c - maps the StorageClasses recorded in a backup to those
 * of the cluster.
 */
#include "cli/protect/backups/storage_classes.h"

#include <stdio.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "cli/protect/backups/rewrite_manifests.h"
#include "cli/protect/backups/store.h"
#include "copy/report.h"
#include "kube/object.h"
#include "restores/moved_fields.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

#define CLASS "storageClassName"

struct mapping {
    const struct dc_opt_list *given;
    const json_t *classes, *documents;
    json_t *seen; /* Names of the StorageClasses found in the backup so far. */
};

/*
 * Return the StorageClass that --storage-class selects in place of `old`, or NULL. OLD=NEW wins
 * over a plain name, and a later option over an earlier one.
 */
static const char *find_requested_class(const struct dc_opt_list *given, const char *old)
{
    const char *pair = NULL, *alone = NULL;

    for (size_t i = 0; i < given->n; i++) {
        const char *word = given->item[i], *is = strchr(word, '=');

        if (!is)
            alone = word;
        else if (dc_starts_with(word, old) && word + strlen(old) == is)
            pair = is + 1;
    }
    return pair ? pair : alone;
}

/* Returns the StorageClass that replaces `old`, or NULL for the cluster's default. */
static const char *choose_class(const struct mapping *m, const char *old)
{
    const char *requested = find_requested_class(m->given, old);

    if (requested)
        return requested;
    return old[0] && (!m->classes || dc_json_find(m->classes, "metadata.name", old)) ? old
                                                                                     : NULL;
}

/*
 * Set storageClassName in `spec`. `old` is the original StorageClass, or "" if the backup did
 * not record it. Returns false if `spec` is missing, or the new name is not valid UTF-8.
 */
static bool set_class(struct mapping *m, json_t *spec, const char *old)
{
    const bool is_new = old[0] && !dc_json_strings_contain(m->seen, old);
    const char *class = choose_class(m, old);

    if (is_new)
        (void)json_array_append_new(m->seen, json_string(old));
    if (class)
        return dc_json_put(spec, CLASS, json_string(class));
    if (is_new)
        copy_print_line(
            stderr,
            "decant backups recover: the cluster has no StorageClass %s, so its default "
            "is used; --storage-class %s=NAME chooses another",
            old, old);
    (void)json_object_del(spec, CLASS);
    return true;
}

/*
 * Like set_class(), for a PVC or volumeClaimTemplate. If Decant populates it on storage without
 * CSI, it gets the front class.
 */
static bool set_claim_class(struct mapping *m, json_t *claim, const char *old)
{
    json_t *spec = json_object_get(claim, "spec");
    char front[DC_CLASS_NAME_SIZE];

    if (!set_class(m, spec, old))
        return false;
    if (!dc_is_our_claim(claim) && !dc_references_cdi_source(claim))
        return true;
    const char *class = dc_json_str(spec, CLASS);

    if (!class)
        class = dc_name(dc_default_class(m->classes, DC_ANNOTATION_DEFAULT_CLASS));
    dc_front_name(class, front);
    if (!dc_get_real_class_name(dc_json_find(m->classes, "metadata.name", front)))
        return true;
    if (backups_is_claim(claim))
        copy_print_line(stderr,
                        "decant backups recover: PVC %s gets StorageClass %s, because %s has "
                        "no CSI driver. Update the PVC's manifest, or move the PVC back",
                        dc_name(claim), front, class);
    return dc_json_put(spec, CLASS, json_string(front));
}

static bool map_optional_class(struct mapping *m, json_t *settings)
{
    const char *old = dc_json_str(settings, CLASS);

    return !old || set_class(m, settings, old);
}

/* Whether a StatefulSet creates the PVC, from a template that keeps its StorageClass. */
static bool has_unchanged_template(const struct mapping *m, const json_t *claim,
                                   const char *old)
{
    const char *class = choose_class(m, old);

    return dc_wr_find_claim_template(dc_json_find(m->documents, "kind", "StatefulSet"),
                                     dc_name(claim)) &&
           class && strcmp(class, old) == 0;
}

/*
 * Protect a PVC that differs from the user's manifest in an immutable field, as a move does.
 * A forced apply of that manifest would otherwise delete it.
 */
static void protect_changed_claim(const struct mapping *m, json_t *claim,
                                  const json_t *original)
{
    const char *class = dc_json_str(original, CLASS);
    const json_t *source = json_object_get(original, "dataSourceRef");
    const uint64_t size = dc_json_quantity(original, "storage");

    if (!class || has_unchanged_template(m, claim, class))
        return;
    const bool has_grown =
        size > 0 && size < dc_json_quantity(claim, "spec.resources.requests.storage");
    const bool has_other_source =
        source && !json_equal(source, dc_json_at(claim, "spec.dataSourceRef"));
    dc_autofree char *fields = dc_xasprintf(
        "%s%s%s", dc_json_text_is(claim, "spec." CLASS, class) ? "" : ",spec." CLASS,
        has_grown ? ",spec.resources.requests.storage" : "",
        has_other_source ? "," DC_WR_FIELD_SOURCE : "");

    if (fields[0])
        (void)dc_json_put(dc_json_object_at(json_object_get(claim, "metadata"), "annotations"),
                          DC_WR_ANNOTATION_MOVED, json_string(fields + 1));
}

static bool set_classes(struct mapping *m, json_t *document)
{
    dc_autojson json_t *original = dc_recovery_original(document);
    json_t *template;
    size_t i;

    (void)json_object_del(dc_json_at(document, "metadata.annotations"), DC_ANNOTATION_ORIGINAL);
    if (backups_is_claim(document)) {
        if (!set_claim_class(m, document, dc_json_text_or_empty(original, CLASS)))
            return false;
        protect_changed_claim(m, document, original);
        return true;
    }
    json_array_foreach (dc_json_at(document, "spec.volumeClaimTemplates"), i, template)
        if (!set_claim_class(m, template, dc_json_text_or_empty(original, dc_name(template))))
            return false;
    return map_optional_class(m, dc_json_at(document, "spec.drill")) &&
           map_optional_class(m, dc_json_at(document, "spec.copy"));
}

int backups_choose_classes(const struct dc_opt_list *given, const json_t *classes,
                           json_t *documents, struct dc_err *err)
{
    dc_autojson json_t *seen = json_array();
    struct mapping m = {given, classes, documents, seen};
    char old[256], names[256];
    json_t *document;
    size_t i;

    json_array_foreach (documents, i, document)
        if (!set_classes(&m, document))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "cannot set the StorageClass of %s: its spec is missing, or "
                           "--storage-class is not valid UTF-8",
                           dc_name(document));
    for (i = 0; i < given->n; i++) {
        const char *word = given->item[i], *is = strchr(word, '=');

        (void)snprintf(old, sizeof old, "%.*s", (int)strcspn(word, "="), word);
        if (is && (!is[1] || !dc_json_strings_contain(seen, old)))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--storage-class %.100s: expected NAME, or OLD=NEW with a "
                           "StorageClass that the backup has recorded: %s",
                           word,
                           json_array_size(seen) > 0
                               ? backups_join_names(seen, names, sizeof names)
                               : "(none)");
    }
    return 0;
}

static bool is_default_class(const json_t *class)
{
    const char *is = dc_json_annotation(class, "storageclass.kubernetes.io/is-default-class");
    const char *was =
        dc_json_annotation(class, "storageclass.beta.kubernetes.io/is-default-class");

    return (is && strcmp(is, "true") == 0) || (was && strcmp(was, "true") == 0);
}

int backups_check_class(const json_t *claim, const json_t *classes, struct dc_err *err)
{
    const char *wanted = dc_json_str(claim, "spec." CLASS);
    dc_autobuf struct dc_buf names = DC_BUF(300);
    const json_t *class;
    size_t i;

    json_array_foreach (classes, i, class) {
        if (wanted ? strcmp(dc_name(class), wanted) == 0 : is_default_class(class))
            return 0;
        /* The list of names may be truncated. */
        (void)dc_buf_addf(&names, "%s%s", i > 0 ? ", " : "", dc_name(class));
    }
    return dc_fail(
        err, DC_NOT_FOUND, 0,
        "the cluster has no %sStorageClass%s%.100s; set --storage-class to one of: %s",
        wanted ? "" : "default ", wanted ? " " : "", wanted ? wanted : "",
        names.len > 0 ? names.data : "(it has none)");
}

#define CHOOSE_ANOTHER                                                                        \
    "Choose another with --storage-class NAME, or with --storage-class OLD=NEW for the PVCs " \
    "of one StorageClass"

int backups_check_many_writers(const json_t *claim, const json_t *classes,
                               const json_t *csi_drivers, struct dc_err *err)
{
    const char *name = dc_json_str(claim, "spec." CLASS);
    const json_t *class = name ? dc_json_find(classes, "metadata.name", name)
                               : dc_default_class(classes, DC_ANNOTATION_DEFAULT_CLASS);
    const char *real = dc_get_real_class_name(class);

    if (real)
        class = dc_json_find(classes, "metadata.name", real);
    const struct dc_storage_traits traits = dc_class_traits(class, csi_drivers);
    const unsigned modes = dc_json_text_is(claim, "spec.volumeMode", "Block")
                               ? traits.block_modes
                               : traits.filesystem_modes;

    if (modes != 0 && !(modes & DC_RWX))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "PVC %s needs ReadWriteMany, which StorageClass %s does not "
                       "support. " CHOOSE_ANOTHER,
                       dc_name(claim), dc_name(class));
    /* Whether local-path has a shared file system shows only in its own ConfigMap. */
    if (modes == 0 && dc_json_text_is(class, "provisioner", "rancher.io/local-path"))
        copy_print_line(stderr,
                        "decant backups recover: warning: PVC %s needs ReadWriteMany, which "
                        "StorageClass %s supports only with sharedFileSystemPath. Without "
                        "that, the PVC stays Pending, and you must delete it. " CHOOSE_ANOTHER,
                        dc_name(claim), dc_name(class));
    return 0;
}
