// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/content_type.c - detects whether a source is a disk image, an archive or a plain
 * file, and handles the options for files.
 */
#include "cli/common/content_type.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "sandbox/sandbox.h"

/* Like cli_has_extension(), but also accepts a further extension for compression. */
static bool has_inner_extension(const char *name, const char *extensions)
{
    const char *dot = cli_has_extension(name, ".gz .xz .zst .bz2") ? strrchr(name, '.') : NULL;
    dc_autofree char *inner = dot ? dc_xstrndup(name, (size_t)(dot - name)) : NULL;

    return cli_has_extension(inner ? inner : name, extensions);
}

enum cli_content cli_guess_content(const char *name)
{
    if (has_inner_extension(name, ".tar") ||
        cli_has_extension(name, ".tgz .tzst .txz .tbz2 .zip"))
        return CLI_CONTENT_ARCHIVE;
    if (has_inner_extension(
            name, ".sql .dump .pgdump .sqlite .db .rdb .csv .tsv .json "
                  ".jsonl .yaml .yml .txt .pdf .parquet .gguf .safetensors .onnx .jar .war "
                  ".sqlite3 .xml .md .log .toml .conf .css .js .png .jpg .jpeg .gif .pt .pth"))
        return CLI_CONTENT_FILES;
    if (has_inner_extension(name, ".img .raw .iso .qcow .qcow2 .vmdk .vdi .vhd .vhdx .ova .xva "
                                  ".box .wic .decant-chain"))
        return CLI_CONTENT_IMAGE;
    return CLI_CONTENT_AUTO;
}

bool cli_is_evidently_disk(const struct dc_source_info *info)
{
    return info->disk[0] || info->image.version > 0 ||
           (info->image.variant[0] && !cli_is_unlike_disk(info));
}

bool cli_is_unlike_disk(const struct dc_source_info *info)
{
    return strcmp(info->format, "raw") == 0 && info->virtual_bytes % 512 != 0;
}

struct probe {
    bool done;
    struct dc_source_info *info;
    struct dc_err err;
};

static void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct probe *p = arg;

    p->done = true;
    *p->info = *info;
    p->err = *err;
}

int cli_probe_source(struct cli_session *s, const struct dc_source_spec *spec,
                     unsigned timeout_ms, struct dc_source_info *ret, struct dc_err *err)
{
    const struct dc_sandbox_options sandbox = {.mode = DC_SANDBOXING_AUTO};
    struct probe p = {.info = ret};
    const struct dc_probe_events events = {.done = on_probed, .arg = &p};
    const uint64_t until_ns =
        timeout_ms > 0 ? dc_clock_ns() + timeout_ms * DC_NS_PER_MS : UINT64_MAX;
    struct dc_sandboxed *child;

    *ret = (struct dc_source_info){0};
    if (dc_sandboxed_probe_start(s->loop, &sandbox, spec, &events, NULL, &child, err) != 0)
        return -1;
    while (!p.done && !s->interrupted && err->kind == DC_OK) {
        if (dc_clock_ns() >= until_ns)
            (void)dc_fail(err, DC_TIMEOUT, 0, "the source does not respond");
        else
            (void)dc_loop_step(s->loop, 1000, err);
    }
    if (!p.done) {
        dc_sandboxed_cancel(child);
        return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    *err = p.err;
    return err->kind == DC_OK ? 0 : -1;
}

/* Parse "UID:GID", or a single number that is used for both. */
static bool parse_owner(const char *text, uint64_t *ret_uid, uint64_t *ret_gid)
{
    const size_t len = strcspn(text, ":");
    dc_autofree char *uid = dc_xstrndup(text, len);

    return dc_parse_u64(uid, ret_uid) &&
           dc_parse_u64(text[len] ? text + len + 1 : uid, ret_gid) && *ret_uid < UINT32_MAX &&
           *ret_gid < UINT32_MAX;
}

bool cli_has_file_options(const struct cli_settings *s)
{
    return s->owner || s->include.n > 0 || s->exclude.n > 0;
}

int cli_check_content_options(const struct cli_settings *s, enum cli_content content,
                              struct dc_err *err)
{
    uint64_t uid, gid;

    if (s->owner && !parse_owner(s->owner, &uid, &gid))
        return dc_fail(err, DC_BAD_INPUT, 0, "--owner: \"%s\" is not numeric, such as 999:999",
                       s->owner);
    if (s->device_nodes && content != CLI_CONTENT_ARCHIVE)
        return dc_fail(err, DC_BAD_INPUT, 0, "--device-nodes is for --content archive");
    if (content == CLI_CONTENT_IMAGE && cli_has_file_options(s))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--owner, --include and --exclude do not apply to a disk image. If the "
                       "source is not one, set --content");
    if ((content == CLI_CONTENT_ARCHIVE || content == CLI_CONTENT_FILES) &&
        s->volume_mode == CLI_MODE_BLOCK)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "files need a Filesystem volume. Remove --volume-mode block");
    return 0;
}

static bool add_patterns(json_t *files, const char *key, const struct dc_opt_list *patterns)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (!dc_json_append(files, key, json_string(patterns->item[i])))
            return false;
    return true;
}

bool cli_add_file_options(const struct cli_settings *s, json_t *spec)
{
    uint64_t uid, gid;

    if (!spec)
        return false;
    if (s->device_nodes)
        (void)dc_json_put(spec, "deviceNodes", json_string("create"));
    if (!cli_has_file_options(s))
        return true;
    json_t *files = dc_json_object_at(spec, "files");
    if (s->owner) {
        if (!parse_owner(s->owner, &uid, &gid))
            return false;
        (void)dc_json_put(files, "owner",
                          json_pack("{sI sI}", "uid", (json_int_t)uid, "gid", (json_int_t)gid));
    }
    return add_patterns(files, "include", &s->include) &&
           add_patterns(files, "exclude", &s->exclude);
}
