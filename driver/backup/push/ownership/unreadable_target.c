// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/unreadable_target.c - finds an existing backup by listing, or by a conditional
 * write.
 */
#include "push/ownership/unreadable_target.h"

#include <string.h>

#include "base/text/text.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/resumable_upload.h"
#include "push/write_and_verify.h"

static int refuse_replacement(const struct dc_store_prefix *f, struct dc_err *err)
{
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because these credentials may not read the backup "
                   "that is stored there. Push to a new directory",
                   dc_prefix_object_path(f, f->store->name));
}

struct index_search {
    const char *name;
    bool is_listed;
};

static int find_index(void *arg, const struct dc_object *o, struct dc_err *err)
{
    struct index_search *s = arg;

    (void)err;
    s->is_listed |= strcmp(o->name, s->name) == 0;
    return 0;
}

/*
 * Sets *ret to what a conditional write does. A denial counts as DC_PUT_EXISTS, because Google
 * denies overwriting to credentials that may only create objects.
 */
static int create_probe(const struct dc_store_prefix *f, const char *name,
                        enum dc_put_created *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_KIB);

    if (!dc_buf_adds(&text, "decant push has tested conditional writes with this object.\n"))
        return dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
    if (dc_put_text_if_absent(f, name, &text, ret, err) == 0 &&
        (*ret != DC_PUT_UNSUPPORTED ||
         dc_put_text(f, &text, &(struct dc_written_object){.name = name}, err) == 0))
        return 0;
    if (err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    *ret = DC_PUT_EXISTS;
    return 0;
}

/* Some stores ignore the condition, so it is tested on an object that no backup needs. */
static int probe_store(const struct dc_store_prefix *f, enum dc_target_access *ret,
                       struct dc_err *err)
{
    dc_autofree char *name = dc_chain_replace_extension(f->store->name, DC_PROBE_ENDING, err);
    struct dc_store_prefix unlocked = *f;
    enum dc_put_created created = DC_PUT_UNSUPPORTED;
    bool is_readable = false;

    unlocked.lock = (struct dc_object_lock){0};
    if (!name || create_probe(&unlocked, name, &created, err) != 0 ||
        dc_prefix_has_object(f, name, &is_readable, err) != 0 ||
        (!is_readable && created == DC_PUT_WRITTEN &&
         create_probe(&unlocked, name, &created, err) != 0))
        return -1;
    dc_store_run_cleanup(&DC_PREFIX_CALL(f, DELETE, name));
    *ret = is_readable ? DC_TARGET_READABLE : DC_TARGET_HIDDEN;
    if (is_readable || created == DC_PUT_EXISTS)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s: the store has no conditional writes, and these credentials may neither "
                   "read nor list, so the push could overwrite a backup. Allow s3:ListBucket",
                   dc_prefix_object_path(f, f->store->name));
}

int dc_check_target_access(const struct dc_store_prefix *f, enum dc_target_access *ret,
                           struct dc_err *err)
{
    const char *name = f->store->name;
    const bool is_chain = dc_ends_with(name, DC_CHAIN_ENDING);
    const int len = (int)dc_chain_volume_length(name);
    dc_autofree char *index =
        is_chain ? strdup(name) : dc_asprintf("%.*s" DC_CHAIN_ENDING, len, name);
    struct index_search search = {.name = index};

    *ret = DC_TARGET_VISIBLE;
    if (!index)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if ((!is_chain && len == 0) ||
        dc_prefix_stat_object(f, index, &(struct dc_object){0}, err) == 0)
        return 0;
    if (err->kind != DC_DENIED && err->kind != DC_NOT_FOUND)
        return -1;
    const bool is_missing = err->kind == DC_NOT_FOUND;
    dc_err_clear(err);
    if (is_missing || dc_prefix_list(f, index, find_index, &search, err) == 0)
        return search.is_listed ? refuse_replacement(f, err) : 0;
    if (dc_upload_ignore_refusal(err) != 0)
        return -1;
    /* A single object is meant to replace its predecessor, which rules out a condition. */
    return is_chain ? probe_store(f, ret, err) : 0;
}

int dc_claim_hidden_target(const struct dc_store_prefix *f, const struct dc_buf *etags,
                           struct dc_err *err)
{
    dc_autofree char *name = dc_chain_replace_extension(f->store->name, DC_BACKUP_ETAGS, err);
    enum dc_put_created created;

    if (!name || dc_put_text_if_absent(f, name, etags, &created, err) != 0)
        return -1;
    return created == DC_PUT_WRITTEN ? 0 : refuse_replacement(f, err);
}
