// SPDX-License-Identifier: Apache-2.0
/* catalogue/manifests.c - loads, decrypts and checks the manifests of a backup. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/secret_text.h"
#include "catalogue/catalogue.h"
#include "chain/backup_names.h"
#include "chain/format_version.h"
#include "chain/manifests_header.h"

/* Manifests have no version number of their own, so that of their Imports counts. */
#define IMPORT_GROUP   "\napiVersion: populator.cdi.kubevirt.io/"
#define IMPORT_VERSION IMPORT_GROUP "v1alpha1\n"

struct manifests_state {
    const struct dc_catalogue *catalogue;
    struct dc_store_prefix prefix;
    struct dc_backup *backup;
    char *text; /* Text of the first valid version. */
    struct dc_err flaw;
    struct dc_buf versions; /* The valid versions, listed for an error message. */
    bool differ;
};

const char *dc_backup_manifests_name(const struct dc_backup *backup)
{
    return backup->encrypted ? DC_BACKUP_MANIFESTS_AGE : DC_BACKUP_MANIFESTS;
}

/* Decrypts and verifies the manifests. The caller frees *ret, even after a failure. */
static int decrypt_and_verify(const struct manifests_state *o, struct dc_buf *stored,
                              char **ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf plain = {0};
    const char *documents;

    if (dc_is_newer_format(stored->data))
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_BACKUP_NEWER_TEXT);
    if (o->backup->encrypted) {
        dc_age_header_key_name(stored->data, o->backup->key);
        if (!o->prefix.key) {
            (void)dc_age_fail_without_key(err);
            return -1;
        }
        if (dc_age_open(o->prefix.key, DC_AGE_TEXT, stored->data, stored->len, &plain, err) !=
            0)
            return -1;
    }
    *ret = dc_buf_steal(o->backup->encrypted ? &plain : stored);
    if (!*ret)
        return dc_fail(err, DC_NO_MEMORY, 0, "manifests");
    if (dc_manifests_check_head(*ret, &documents, err) != 0)
        return -1;
    if (strstr(documents, IMPORT_GROUP) && !strstr(documents, IMPORT_VERSION))
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_BACKUP_NEWER_TEXT);
    if (!strstr(documents, "\nkind: Import\n"))
        return dc_fail(err, DC_CORRUPT, 0, "its manifests list no volume");
    return 0;
}

static int open_version(struct manifests_state *o, struct dc_object version, struct dc_err *err)
{
    dc_autobuf struct dc_buf stored = DC_BUF(DC_MIB);
    DC_AUTO(dc_secret_free) char *text = NULL;
    const char *name = dc_backup_manifests_name(o->backup);

    if ((version.version[0] ? dc_prefix_load(&o->prefix, name, version.version, &stored, err)
                            : dc_prefetch_load(&o->catalogue->prefetch, &o->prefix,
                                               o->backup->objects, name, &stored, err)) != 0)
        return -1;
    if (decrypt_and_verify(o, &stored, &text, err) != 0) {
        if (err->kind != DC_DENIED && err->kind != DC_CORRUPT && err->kind != DC_UNSUPPORTED)
            return -1;
        o->flaw = *err;
        dc_err_clear(err);
        return 0;
    }
    (void)dc_buf_addf(&o->versions, " %s (%s)", version.version, version.modified);
    if (o->text)
        o->differ |= strcmp(o->text, text) != 0;
    else
        o->text = dc_steal(text);
    return 0;
}

static int open_listed(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct manifests_state *o = arg;

    if (v->kind != DC_OBJECT_DATA || strcmp(v->name, dc_backup_manifests_name(o->backup)) != 0)
        return 0;
    return open_version(o, *v, err);
}

/*
 * When reading oldest versions, compare all versions: MinIO lets a writer backdate one, so the
 * oldest may be forged.
 */
static int open_candidate_versions(const struct dc_catalogue *c, struct manifests_state *o,
                                   struct dc_err *err)
{
    const char *name = dc_backup_manifests_name(o->backup);
    struct dc_object chosen = {0};

    if (c->top.reads_oldest_version && !c->manifests_version)
        return dc_prefix_list_versions(&o->prefix, name, open_listed, o, err);
    if (c->manifests_version)
        (void)snprintf(chosen.version, sizeof chosen.version, "%s", c->manifests_version);
    return open_version(o, chosen, err);
}

static void free_manifests_state(struct manifests_state *o)
{
    dc_secret_free(&o->text);
    dc_buf_free(&o->versions);
}

int dc_catalogue_open_manifests(const struct dc_catalogue *c, struct dc_backup *backup,
                                char **ret, struct dc_err *flaw, struct dc_err *err)
{
    DC_AUTO(free_manifests_state)
    struct manifests_state o = {.catalogue = c,
                                .prefix = dc_catalogue_prefix(c, backup),
                                .backup = backup,
                                .versions = DC_BUF(DC_KIB)};

    *ret = NULL;
    if (open_candidate_versions(c, &o, err) != 0)
        return -1;
    if (o.differ)
        (void)dc_fail(flaw, DC_EXISTS, 0,
                      "its versions differ; compare them with recover --print, and choose one "
                      "with --manifests-version:%s",
                      o.versions.data);
    else if (o.text)
        *ret = dc_steal(o.text);
    else if (o.flaw.kind != DC_OK)
        *flaw = o.flaw;
    else
        return dc_fail(err, DC_NOT_FOUND, 0, "%s has no manifests", backup->name);
    return 0;
}

int dc_catalogue_load_manifests(const struct dc_catalogue *c, struct dc_backup *backup,
                                char **ret, struct dc_err *err)
{
    struct dc_err flaw = {0};

    if (dc_catalogue_open_manifests(c, backup, ret, &flaw, err) != 0)
        return -1;
    *err = flaw;
    return *ret ? 0 : -1;
}
