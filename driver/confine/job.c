// SPDX-License-Identifier: Apache-2.0
/*
 * confine/job.c - the struct without its pointers, then each text, then each list.
 *
 * A text is "+TEXT\0", or "-" for NULL. A list is "-", or "+", its texts and "-".
 */
#include "confine/job.h"

#include <stddef.h>
#include <string.h>

#include "base/num.h"
#include "decant/decant.h"

#define JOB_MOST (16 * DC_MIB) /* a ConfigMap or a Secret has 1 MiB at most */

#define AT(member) offsetof(struct confine_job, spec.member)

static const size_t texts[] = {
    AT(id),
    AT(target_path),
    AT(checksum),
    AT(validator),
    AT(format),
    AT(journal_path),
    AT(journal_target),
    AT(spill_dir),
    AT(owner),
    AT(source.url),
    AT(source.user),
    AT(source.password),
    AT(source.ca_pem),
    AT(source.disk),
    AT(source.compression),
    AT(source.http_proxy),
    AT(source.https_proxy),
    AT(source.no_proxy),
    AT(source.service_namespace),
    AT(source.proxy_ca_pem),
    AT(source.key),
    AT(source.endpoint),
    AT(source.layout),
};
static const size_t lists[] = {AT(source.headers), AT(source.allow), AT(source.deny),
                               AT(source.include), AT(source.exclude)};

/* These structs grow at their ends. What stands behind the last field that is known here may be a pointer. */
#define IS_ZERO_BEHIND(s, last)                 \
    dc_all_zero((const char *)(&(s)->last + 1), \
                (size_t)((const char *)((s) + 1) - (const char *)(&(s)->last + 1)))

bool confine_job_is_possible(const struct confine_job *job)
{
    const unsigned kinds = 1u << DC_SOURCE_HTTP | 1u << DC_SOURCE_FILE |
                           1u << DC_SOURCE_STREAM | 1u << DC_SOURCE_REGISTRY |
                           1u << DC_SOURCE_IMAGE_FILE | 1u << DC_SOURCE_NBD |
                           1u << DC_SOURCE_INLET | 1u << DC_SOURCE_REMOTE |
                           1u << DC_SOURCE_MOUNTED_IMAGE | 1u << DC_SOURCE_FILES;
    const struct dc_fill_spec *spec = &job->spec;

    return (unsigned)spec->source.kind < 32 && (kinds & 1u << spec->source.kind) &&
           (unsigned)spec->target <= DC_TARGET_DIRECTORY &&
           IS_ZERO_BEHIND(&spec->source, memory) && IS_ZERO_BEHIND(spec, volume_bytes);
}

bool confine_job_has_directory(const struct confine_job *job)
{
    return job->kind == CONFINE_FILL && job->spec.target == DC_TARGET_DIRECTORY;
}

bool confine_job_has_ring(const struct confine_job *job)
{
    return job->kind == CONFINE_FILL && !confine_job_has_directory(job) &&
           job->spec.engine != DC_ENGINE_THREADS;
}

bool confine_job_opens_files(const struct confine_job *job)
{
    return confine_job_has_directory(job) || job->kind == CONFINE_READ_TREE;
}

static const char **text_at(struct confine_job *job, size_t at)
{
    return (const char **)(void *)((char *)job + at);
}

static const char *const **list_at(struct confine_job *job, size_t at)
{
    return (const char *const **)(void *)((char *)job + at);
}

static void add_text(struct dc_buf *b, const char *text)
{
    (void)dc_buf_adds(b, text ? "+" : "-");
    if (text)
        (void)dc_buf_add(b, text, strlen(text) + 1);
}

static void add_list(struct dc_buf *b, const char *const *list)
{
    if (list)
        (void)dc_buf_adds(b, "+");
    for (size_t i = 0; list && list[i]; i++)
        add_text(b, list[i]);
    add_text(b, NULL);
}

int confine_job_pack(const struct confine_job *job, char **ret, size_t *ret_len,
                     struct dc_err *err)
{
    dc_autobuf struct dc_buf b = DC_BUF(JOB_MOST);
    struct confine_job bare = *job;

    (void)dc_buf_add(&b, &bare, sizeof bare);
    for (size_t i = 0; i < DC_LEN(texts); i++)
        add_text(&b, dc_steal(*text_at(&bare, texts[i])));
    for (size_t i = 0; i < DC_LEN(lists); i++)
        add_list(&b, dc_steal(*list_at(&bare, lists[i])));
    if (b.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "the job of a confined process");
    bare.version = DC_VERSION_NUMBER;
    bare.spec.group = NULL;
    bare.spec.source.inlet = NULL;
    bare.spec.source.login = NULL;
    bare.spec.source.memory = NULL;
    memcpy(b.data, &bare, sizeof bare);
    *ret_len = b.len;
    *ret = dc_buf_steal(&b);
    return 0;
}

static const char *take_text(const char **at)
{
    const char *text = *at + 1;

    *at = text;
    if (text[-1] == '-')
        return NULL;
    *at += strlen(text) + 1;
    return text;
}

static bool take_list(const char **at, const char *const **ret)
{
    size_t n = 0;

    if (*(*at)++ == '-')
        return true;
    for (const char *ahead = *at; take_text(&ahead);)
        n++;
    const char **list = calloc(n + 1, sizeof *list);
    for (size_t i = 0; list && i <= n; i++)
        list[i] = take_text(at);
    *ret = list;
    return list != NULL;
}

int confine_job_unpack(char *bytes, size_t len, struct confine_job *ret, struct dc_err *err)
{
    const char *at = bytes + sizeof *ret;

    if (len < sizeof *ret ||
        memcmp(bytes, &(uint32_t){DC_VERSION_NUMBER}, sizeof ret->version) != 0) {
        free(bytes);
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "this program is of version " DC_VERSION_TEXT
                       ", and its parent of another one");
    }
    memcpy(ret, bytes, sizeof *ret);
    ret->bytes = bytes;
    ret->len = len;
    for (size_t i = 0; i < DC_LEN(texts); i++)
        *text_at(ret, texts[i]) = take_text(&at);
    for (size_t i = 0; i < DC_LEN(lists); i++) {
        if (!take_list(&at, list_at(ret, lists[i])))
            return dc_fail(err, DC_NO_MEMORY, 0, "the job of a confined process");
    }
    return 0;
}

void confine_job_done(struct confine_job *job)
{
    if (!job->bytes)
        return;
    for (size_t i = 0; i < DC_LEN(lists); i++)
        free((void *)(uintptr_t)*list_at(job, lists[i]));
    explicit_bzero(job->bytes, job->len);
    free(job->bytes);
    *job = (struct confine_job){0};
}
