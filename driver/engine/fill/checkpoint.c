// SPDX-License-Identifier: Apache-2.0
/*
 * fill/checkpoint.c - saves a fill's progress in its journal, and decides whether to resume.
 *
 * A journal for a different source or target is an error. If the source has a new version, or
 * has no strong validator to show that it is unchanged, the fill starts over.
 *
 * A checksum must also cover the data from an earlier run, whatever the validators say. For a
 * raw image, the digest continues from its saved state and the download resumes at exactly that
 * byte, even inside a granule. A backup chain continues its digest too (fill/chain_resume.h).
 * Other sources are read again for the digest, and the checksum of the skipped data must equal
 * the one in the journal. In FIPS mode, where a digest cannot be saved, that applies to all
 * sources.
 *
 * The target is identified by sampled sectors (fill/target_samples.h). If they match, the fill
 * resumes even under a new device number. Samples miss small modifications, so a target that no
 * agent has reserved for the fill is also read back at the end.
 */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "fill/state.h"
#include "filter/filter.h"
#include "sink/target.h"

/* With more written ranges than this, the journal stores a bitmap instead. */
enum { MAX_RANGES = 4096 };

int checkpoint_load(struct dc_fill *f, struct journal *ret, bool *ret_found, struct dc_err *err)
{
    if (journal_load(f->request.spec.journal_path, ret, ret_found, err) != 0) {
        /* DC_CORRUPT is reserved for images. This file is just not a valid journal. */
        if (err->kind == DC_CORRUPT)
            err->kind = DC_PRECONDITION;
        return -1;
    }
    if (*ret_found && strcmp(ret->source, f->request.source_name) != 0 &&
        strcmp(ret->resource, f->request.resource_name) != 0) {
        journal_done(ret);
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the journal %s belongs to another source; remove it to start over, or "
                       "specify another journal",
                       f->request.spec.journal_path);
    }
    f->checkpoint.saved = *ret_found;
    return 0;
}

static bool is_same_version(const struct dc_fill *f, const struct journal *j)
{
    const struct dc_source_info *info = &f->source.info;

    if (!j->validator[0] || f->source.has_weak_version ||
        strcmp(j->format, info->format) != 0 || j->served != info->served_bytes)
        return false;
    if (!f->source.validators[0] || (!j->validators[0] && f->source.extent_files))
        return strcmp(j->validator, info->validator) == 0;
    const struct dc_version known =
        dc_version_parse(j->validators[0] ? j->validators : j->validator, j->served);
    const struct dc_version seen = dc_version_parse(f->source.validators, info->served_bytes);
    /* Versions up to 0.3.0 recorded only the date, so a changed ETag would go unnoticed. */
    if (!known.etag[0] && dc_version_needs_etag(&seen) && !f->request.checksum[0])
        return false;
    return dc_version_compare(&known, &seen) == DC_VERSION_SAME;
}

bool checkpoint_needs_recheck(const struct dc_fill *f)
{
    return f->request.spec.journal_path && f->ranges.order != READ_RANGES &&
           f->request.algorithm[0];
}

bool checkpoint_skips_written(const struct dc_fill *f)
{
    return f->ranges.order == READ_RANGES || f->checkpoint.chain.is_tracked ||
           (f->ranges.order == READ_IMAGE_TABLES && !f->request.algorithm[0]);
}

int checkpoint_discard(struct dc_fill *f, struct dc_err *err)
{
    if (f->checkpoint.saved && journal_remove(f->request.spec.journal_path, err) != 0)
        return -1;
    f->checkpoint.saved = false;
    return 0;
}

static int set_target_identity(struct dc_fill *f, struct dc_err *err)
{
    char own[DC_TARGET_IDENTITY] = "";

    if (!f->request.spec.journal_target && dc_target_identity(&f->out.target, own, err) != 0)
        return -1;
    (void)snprintf(f->checkpoint.target, sizeof f->checkpoint.target, "%s",
                   f->request.spec.journal_target ? f->request.spec.journal_target : own);
    return 0;
}

/* Returns "" unless the target is a file that the caller knows only by its path. */
static int hash_target_path(const struct dc_fill *f, char ret[DC_SHA256_HEX],
                            struct dc_err *err)
{
    const struct dc_fill_spec *spec = &f->request.spec;

    ret[0] = '\0';
    if (spec->target != DC_TARGET_FILE || spec->journal_target)
        return 0;
    return dc_sha256_hex(spec->target_path, strlen(spec->target_path), ret, err);
}

enum resume_result { RESUME_OK, RESUME_START_OVER, RESUME_FAILED };

static const struct dc_fill *get_reading_fill(const struct dc_fill *f)
{
    return f->sharing.leader ? f->sharing.leader : f;
}

static bool continues_digest(const struct dc_fill *f)
{
    const struct dc_fill *reading = get_reading_fill(f);

    return f->checkpoint.written.n > 0 && reading->ranges.order == READ_RANGES &&
           reading->source.readers[0].pipe.digest;
}

/*
 * Returns the length of the range that starts at offset 0 in written_format_ranges() output, or
 * 0.
 */
static uint64_t parse_prefix(const char *durable)
{
    return strncmp(durable, "0+", 2) == 0 ? strtoull(durable + 2, NULL, 16) : 0;
}

/* Returns how far the journal's durable prefix extends into an incomplete granule. */
static uint64_t count_partial_bytes(const struct written_map *written, const struct journal *j)
{
    const uint64_t prefix = parse_prefix(j->durable);

    return prefix < written->size ? prefix % written->granule : 0;
}

/*
 * Restores the digest state from the journal. It must end exactly where the durable prefix
 * does. Older versions saved digests that extend past a gap, which would then be downloaded
 * without being hashed.
 */
static enum resume_result restore_digest(struct dc_fill *f, const struct journal *j,
                                         struct dc_err *err)
{
    struct saved_digest *saved = &f->checkpoint.digest;

    if (!continues_digest(f))
        return count_partial_bytes(&f->checkpoint.written, j) == 0 ? RESUME_OK
                                                                   : RESUME_START_OVER;
    if (!j->durable[0] && !j->bits)
        return RESUME_OK;
    saved->len = journal_decode_digest(j, saved->state, sizeof saved->state);
    saved->at = j->digest_at;
    saved->sum = f->checkpoint.written.sum;
    if (strcmp(j->digest, f->request.algorithm) != 0 || saved->len == 0 ||
        saved->at != DC_MIN(parse_prefix(j->durable), f->image.bytes))
        return RESUME_START_OVER;
    if (f->sharing.leader)
        return RESUME_OK;
    return dc_filter_digest_load(f->source.readers[0].pipe.digest, saved->state, saved->len,
                                 &f->ranges.cursor, err) == 0
               ? RESUME_OK
               : RESUME_FAILED;
}

void checkpoint_capture_digest(struct dc_fill *f)
{
    const struct reader *c = &get_reading_fill(f)->source.readers[0];
    struct saved_digest now = {0};

    if (!continues_digest(f) || f->sharing.catchup.left > 0 || c->zero_len > 0)
        return;
    now.len = dc_filter_digest_save(c->pipe.digest, now.state, &now.at);
    if (now.at != c->pos || now.at > f->checkpoint.written.size)
        return;
    if (f->checkpoint.written.sums)
        written_sum_all(&f->checkpoint.written, &now.sum);
    f->checkpoint.digest = now;
}

bool checkpoint_must_wait(const struct dc_fill *f)
{
    return (continues_digest(f) || f->checkpoint.chain.is_tracked) &&
           dc_filter_zero_holds_bytes(f->source.readers[0].pipe.top);
}

/*
 * Formats the journal's durable ranges: the bytes covered by the saved digest and, once that is
 * complete, the zeroed space after the image.
 */
static char *format_hashed_ranges(const struct dc_fill *f)
{
    const uint64_t at = f->checkpoint.digest.at;

    if (at == 0)
        return strdup("");
    if (f->image.state < IMAGE_ENDED || at < f->source.info.served_bytes)
        return dc_asprintf("0+%" PRIx64, at);
    dc_autofree char *all = written_format_ranges(&f->checkpoint.written, MAX_RANGES);
    if (!all)
        return NULL;
    const uint64_t prefix = parse_prefix(all);
    const char *tail = prefix > 0 ? all + strcspn(all, " ") : all;
    return dc_asprintf("0+%" PRIx64 "%s%s", DC_MAX(at, prefix),
                       prefix == 0 && tail[0] ? " " : "", tail);
}

/*
 * Sets the journal's durable ranges, content checksum and digest state. Returns false if out of
 * memory.
 */
static bool describe_durable(const struct dc_fill *f, const struct written_map *written,
                             struct journal *j)
{
    const struct dc_fill *reading = get_reading_fill(f);
    struct dc_stage *digest = reading->source.readers[0].pipe.digest;
    const bool many = !continues_digest(f) && written_count_ranges(written) > MAX_RANGES;
    struct saved_digest saved = {.sum = written->sum};

    if (continues_digest(f)) {
        saved = f->checkpoint.digest;
        j->durable = format_hashed_ranges(f);
    } else {
        /*
         * Save the digest in case the next run can use ranges. Not while rechecking an earlier
         * run, whose data may differ from what was hashed.
         */
        if (digest && !reading->checkpoint.rechecks)
            saved.len = dc_filter_digest_save(digest, saved.state, &saved.at);
        j->durable = written_format_ranges(written, many ? 0 : MAX_RANGES);
        j->bits = many ? written_format_bitmap(written) : NULL;
    }
    if (f->checkpoint.written.sums)
        (void)dc_sum_text(&saved.sum, j->sum);
    if (saved.len > 0) {
        memcpy(j->digest, f->request.algorithm, sizeof j->digest);
        j->digest_at = saved.at;
        j->digest_state = journal_encode_hex(saved.state, saved.len);
    }
    return j->durable && (j->bits || !many) && (j->digest_state || saved.len == 0);
}

/* Like describe_durable(), but leaves out what follows the block at which a chain resumes. */
static bool describe_chain(const struct dc_fill *f, struct journal *j)
{
    const struct checkpoint *c = &f->checkpoint;
    DC_AUTO(written_close) struct written_map kept = {0};

    memcpy(j->chain_index, c->chain.identity, sizeof j->chain_index);
    j->chain = c->chain.saved;
    j->unpacked = c->chain.unpacked;
    if (written_copy_without(&c->written, j->chain.at, f->image.bytes, &kept,
                             &(struct dc_err){0}) != 0)
        return false;
    kept.sum = c->earlier_sum;
    written_sum_before(&c->written, j->chain.at, &kept.sum);
    return describe_durable(f, &kept, j);
}

/* Returns the length of a file target, or UINT64_MAX for a device. */
static uint64_t find_length(const struct dc_target *t)
{
    struct stat st;

    if (t->device)
        return UINT64_MAX;
    return fstat(t->fd, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/*
 * Checks that the target still contains what the journal records. Fails if the journal belongs
 * to a different target.
 */
static enum resume_result compare_target(const struct dc_fill *f, const struct journal *j,
                                         struct dc_err *err)
{
    char path[DC_SHA256_HEX];
    bool same = false;

    if (samples_compare(&j->samples, &f->out.target, &same, err) != 0 ||
        hash_target_path(f, path, err) != 0)
        return RESUME_FAILED;
    const bool is_renumbered = same && j->sum[0] && !f->request.spec.journal_target;
    /*
     * Without samples, only zeros were written, which cannot show that this is the same target.
     * They are cheap to write again.
     */
    if (is_renumbered && j->samples.n == 0 && strcmp(j->target, f->checkpoint.target) != 0)
        return RESUME_START_OVER;
    if (is_renumbered || strcmp(j->target, f->checkpoint.target) == 0)
        return same && find_length(&f->out.target) >= j->length ? RESUME_OK : RESUME_START_OVER;
    if (path[0] && strcmp(j->target_path, path) == 0)
        return RESUME_START_OVER; /* The file was deleted, and has been created again. */
    (void)dc_fail(err, DC_PRECONDITION, 0,
                  "the journal %s belongs to another target; remove it to start over, or "
                  "specify another journal",
                  f->request.spec.journal_path);
    return RESUME_FAILED;
}

/*
 * Sanity check for journals from version 0.2.0, which have no samples or checksum. Rejects a
 * file that is too short, and a device that starts with zeros like a new volume.
 */
static bool is_old_journal_plausible(const struct dc_fill *f)
{
    const struct dc_target *t = &f->out.target;
    const size_t len = (size_t)DC_MIN((uint64_t)DC_ZERO_GRANULE_MIN, t->size);

    if (!t->device || f->request.spec.journal_target)
        return find_length(t) >= written_end(&f->checkpoint.written);
    dc_autofree char *head = aligned_alloc(FILL_BLOCK_MIN, DC_ZERO_GRANULE_MIN);
    return head && dc_target_read(t, head, len, 0) == (ssize_t)len && !dc_all_zero(head, len);
}

/* Validates the journal and loads its durable ranges into the empty `f->checkpoint.written`. */
static enum resume_result resume_from(struct dc_fill *f, const struct journal *j,
                                      struct dc_err *err)
{
    struct written_map *written = &f->checkpoint.written;
    enum resume_result use = compare_target(f, j, err);

    if (use != RESUME_OK)
        return use;
    if (!is_same_version(f, j) || j->volume != written->size ||
        (written->sums && !dc_sum_parse(j->sum, &written->sum)))
        return RESUME_START_OVER;
    if (!(j->bits ? written_parse_bitmap(written, j->bits)
                  : written_parse_ranges(written, j->durable))) {
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "the journal %s contains invalid values; remove it",
                      f->request.spec.journal_path);
        return RESUME_FAILED;
    }
    if (j->samples.n == 0 && !written->sums && !is_old_journal_plausible(f))
        return RESUME_START_OVER;
    if (j->chain_index[0] && chain_resume_is_possible(f)) {
        f->checkpoint.rechecks = false;
        return j->chain.at % written->granule == 0 && j->chain.at <= written->size &&
                       chain_resume_load(f, j)
                   ? RESUME_OK
                   : RESUME_START_OVER;
    }
    use = restore_digest(f, j, err);
    if (use == RESUME_FAILED)
        (void)dc_wrap(err, "journal %s", f->request.spec.journal_path);
    return use;
}

/*
 * Creates an empty map of written ranges. `j` is the journal that will be loaded into it, or
 * NULL.
 */
static int open_map(struct dc_fill *f, const struct journal *j, struct dc_err *err)
{
    const struct dc_fill_spec *spec = &f->request.spec;
    const bool may_prove =
        spec->journal_path && !spec->journal_target && !spec->group && (!j || j->sum[0]);
    /*
     * If the image size is unknown, use a fixed size, since the file system's free space can
     * change between runs.
     */
    uint64_t size = f->out.target.device                 ? f->out.target.size
                    : f->image.state >= IMAGE_SIZED      ? f->image.bytes
                    : spec->file_bytes > WRITTEN_UNSIZED ? WRITTEN_MAX
                                                         : WRITTEN_UNSIZED;

    /* Older journals also use this size for larger volumes. */
    if (j && j->volume == WRITTEN_UNSIZED)
        size = DC_MIN(size, WRITTEN_UNSIZED);
    written_close(&f->checkpoint.written);
    f->checkpoint.samples = j ? j->samples : (struct samples){0};
    f->checkpoint.digest = (struct saved_digest){0};
    f->checkpoint.earlier_sum = (struct dc_sum){0};
    f->checkpoint.chain = (struct chain_resume){0};
    if (!j)
        chain_resume_begin(f);
    f->checkpoint.needs_readback = j && may_prove;
    const bool may_recheck = checkpoint_needs_recheck(f) && !f->sharing.leader;
    f->checkpoint.rechecks = j && may_recheck;
    return written_open(size, spec->verify || spec->sums_content || may_prove || may_recheck,
                        &f->checkpoint.written, err);
}

/*
 * Without a saved digest, a raw image cannot resume at an offset, so it is read as a stream. A
 * stream's bytes are counted, which must not include those read to look for a footer.
 */
static int choose_resumable_order(struct dc_fill *f, struct dc_err *err)
{
    struct pipeline *p = &f->source.readers[0].pipe;

    if (f->ranges.order != READ_RANGES || !f->request.spec.journal_path || !p->digest ||
        !dc_is_fips_mode())
        return 0;
    f->ranges.order = READ_STREAM;
    if (f->source.disk || !pipeline_can_seek_back(p))
        return 0;
    f->source.pulled_before_pass = readers_total(f).pulled;
    return dc_stage_seek(p->top, 0, UINT64_MAX, err);
}

int checkpoint_resume(struct dc_fill *f, const struct journal *j, struct dc_err *err)
{
    if (choose_resumable_order(f, err) != 0 || set_target_identity(f, err) != 0 ||
        open_map(f, j, err) != 0)
        return -1;
    if (!j)
        return 0;
    const enum resume_result use = resume_from(f, j, err);
    if (use == RESUME_FAILED)
        return -1;
    if (use == RESUME_START_OVER) {
        f->checkpoint.restarted = true;
        /*
         * Remove the journal. The source might revert to the old version, but the target is
         * about to be overwritten.
         */
        if (open_map(f, NULL, err) != 0 || checkpoint_discard(f, err) != 0)
            return -1;
        return f->out.target.device ? 0 : dc_target_truncate(&f->out.target, err);
    }
    f->checkpoint.resumed =
        f->checkpoint.written.complete_bytes + count_partial_bytes(&f->checkpoint.written, j);
    f->checkpoint.downloads_again = !checkpoint_skips_written(get_reading_fill(f));
    f->checkpoint.earlier_sum = f->checkpoint.written.sum;
    f->checkpoint.source_sum = (struct dc_sum){0};
    f->out.touched = true;
    return 0;
}

int checkpoint_resume_archive(struct dc_fill *f, const struct journal *j, struct dc_err *err)
{
    chain_resume_begin(f);
    if (!j)
        return 0;
    /*
     * The hash of the index and the log in the target identify both sides. Versions up to 0.6.0
     * recorded no fingerprint, and may have given files wrong names or permissions.
     */
    if (!f->checkpoint.chain.is_tracked || j->unpacked.log_bytes == 0 ||
        j->unpacked.counts.fingerprint == 0 || !chain_resume_load(f, j)) {
        f->checkpoint.restarted = true;
        return checkpoint_discard(f, err);
    }
    f->checkpoint.resumed = j->chain.at;
    return 0;
}

int checkpoint_save(struct dc_fill *f, struct dc_err *err)
{
    struct journal j = {.served = f->source.info.served_bytes,
                        .volume = f->checkpoint.written.size};
    int rc = -1;

    if (!f->request.spec.journal_path ||
        (f->sharing.role == SHARING_FOLLOWS && !f->sharing.leader))
        return 0;
    if (f->sharing.leader && (f->request.spec.verify || f->request.spec.sums_content))
        return 0; /* A follower gets its content checksum from the leader only at the end. */
    if (hash_target_path(f, j.target_path, err) != 0)
        return -1;
    if (f->sharing.leader)
        samples_adopt(&f->checkpoint.samples, &f->sharing.leader->checkpoint.samples,
                      &f->checkpoint.written);
    j.samples = f->checkpoint.samples;
    /* Trailing holes count as durable without extending the file. */
    if (f->request.spec.target == DC_TARGET_FILE)
        j.length = DC_MIN(find_length(&f->out.target), written_end(&f->checkpoint.written));
    memcpy(j.source, f->request.source_name, sizeof j.source);
    memcpy(j.resource, f->request.resource_name, sizeof j.resource);
    memcpy(j.target, f->checkpoint.target, sizeof j.target);
    /* After a mirror switch, omit the validator so that the next run starts over. */
    if (!source_has_switched_mirror(get_reading_fill(f)))
        memcpy(j.validator, f->source.info.validator, sizeof j.validator);
    memcpy(j.validators, f->source.validators, sizeof j.validators);
    memcpy(j.format, f->source.info.format, sizeof j.format);
    if (!(f->checkpoint.chain.is_tracked ? describe_chain(f, &j)
                                         : describe_durable(f, &f->checkpoint.written, &j)))
        (void)dc_fail(err, DC_NO_MEMORY, 0, "journal");
    else
        rc = journal_save(f->request.spec.journal_path, &j, err);
    f->checkpoint.saved = f->checkpoint.saved || rc == 0;
    journal_done(&j);
    return rc;
}
