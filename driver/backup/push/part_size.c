// SPDX-License-Identifier: Apache-2.0
/* push/part_size.c - chooses the part size, and tests how many parts a store allows. */
#include "push/part_size.h"

#include "base/num.h"
#include "decant/cleanup.h"
#include "push/resumable_upload.h"
#include "store/directory/directory.h"

/*
 * S3 requires at least 5 MiB for all parts but the last. Some stores also require equal sizes.
 */
#define PART_MIN (8 * DC_MIB)
#define PART_MAX (5 * DC_GIB)
/*
 * Ceph accepts a list of parts of up to 1 MiB (rgw_max_put_param_size), and each part takes 176
 * bytes in it. Only an object above 24 TiB needs more.
 */
#define PARTS_USUAL 5000u
/* The test has its own name, so that an interrupted one is not taken for the real upload. */
#define SHA256_OF_X "sha256:2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"

static uint64_t get_part_size(uint64_t max_bytes, unsigned parts)
{
    return DC_MIN(DC_MAX(PART_MIN, dc_align_up(max_bytes / parts + 1, DC_MIB)), PART_MAX);
}

static int send_probe(struct dc_resumable_upload *u, struct dc_err *err)
{
    if (dc_resumable_upload_begin(u, err) != 0)
        return -1;
    return dc_store_run(&DC_PREFIX_CALL(u->prefix, PART, u->name, .upload = &u->upload,
                                        .part = DC_PARTS_EVERYWHERE + 1,
                                        .body = {.data = "x", .len = 1, .sha256 = SHA256_OF_X}),
                        NULL, NULL, err);
}

/*
 * Sets *ret if the store refuses part 1001. Credentials that are limited to the object's name
 * cannot find that out.
 */
static int has_few_parts(const struct dc_store_prefix *f, const char *name, bool *ret,
                         struct dc_err *err)
{
    dc_autofree char *probe = dc_asprintf("%s" DC_PROBE_ENDING, name);
    struct dc_resumable_upload u = {.prefix = f, .name = probe};
    const bool wanted_md5 = f->store->wants_md5;

    if (!probe)
        return dc_fail(err, DC_NO_MEMORY, 0, "name of an object");
    if (dc_resumable_upload_abort_all(f, probe, err) != 0)
        return -1;
    /* An upload that began with SHA-256 is of no use once the store has rejected that. */
    if (send_probe(&u, err) != 0 && f->store->wants_md5 != wanted_md5) {
        dc_err_clear(err);
        (void)send_probe(&u, err);
    }
    *ret = u.upload.id && dc_upload_is_refused(err);
    dc_resumable_upload_abort(&u);
    if (err->kind == DC_REMOTE || err->kind == DC_TIMEOUT || err->kind == DC_CANCELLED ||
        err->kind == DC_NO_MEMORY)
        return -1;
    dc_err_clear(err); /* The real upload reports any other problem, under its own name. */
    return 0;
}

int dc_choose_part_size(const struct dc_store_prefix *f, const char *name, uint64_t max_bytes,
                        uint64_t *ret, struct dc_err *err)
{
    const bool is_directory = f->store->type == &dc_store_directory;
    const uint64_t usual = get_part_size(max_bytes, is_directory ? DC_PARTS_MAX : PARTS_USUAL);
    bool has_few = false;

    if (!is_directory && max_bytes > usual * DC_PARTS_EVERYWHERE &&
        has_few_parts(f, name, &has_few, err) != 0)
        return -1;
    *ret = has_few ? get_part_size(max_bytes, DC_PARTS_EVERYWHERE) : usual;
    return 0;
}
