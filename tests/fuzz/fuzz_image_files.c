// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_image_files.c - the layers of an image or artifact, counted in memory and then unpacked for real. Both have to agree.
 *
 * The input describes the source line by line, so that each change of it has valid tar headers and digests:
 *
 *   =             a layer of an image begins
 *   mNAME         one of a ModelPack artifact; oNAME: a folder of ORAS; rNAME: a file of ORAS
 *   +PATTERN      to include; -PATTERN: to exclude
 *   0PATH         an entry with this type flag of tar, up to 7; a blank comes before the target of a link
 */
#include <fcntl.h>
#include <stdio.h>

#include "base/num.h"
#include "files/file_options.h"
#include "files/files_fill.h"
#include "files/files_probe.h"
#include "files/layer_merge.h"
#include "fuzz/fuzz.h"
#include "fuzz/scratch_dir.h"
#include "lib/stages.h"
#include "lib/tar.h"
#include "registry/client.h"
#include "source/source.h"

enum { LAYERS_MAX = 4, PATTERNS_MAX = 3, LINES_MAX = 24 };

struct served_layer {
    const char *line; /* the input line that started this layer */
    struct t_tar tar;
    char digest[DC_DIGEST_TEXT];
};

/* Global, because the wrapped functions have no argument to pass it in. */
static struct registry {
    struct dc_loop *loop;
    struct served_layer layers[LAYERS_MAX];
    size_t n_layers;
    const char *patterns[2][PATTERNS_MAX + 1];
    size_t n_patterns[2];
    json_t *manifest;
    struct dc_registry_events events;
    struct dc_loop_work answer;
} registry;

/* --- The registry --- */

int __real_dc_registry_client_new(struct dc_loop *loop, struct dc_http *http,
                                  const struct dc_registry_access *access,
                                  const struct dc_registry_events *events,
                                  struct dc_registry_client **ret, struct dc_err *err);
__typeof__(dc_registry_client_new) __wrap_dc_registry_client_new;
__typeof__(dc_registry_get_manifest) __wrap_dc_registry_get_manifest;
__typeof__(dc_source_http_open) __wrap_dc_source_http_open;

int __wrap_dc_registry_client_new(struct dc_loop *loop, struct dc_http *http,
                                  const struct dc_registry_access *access,
                                  const struct dc_registry_events *events,
                                  struct dc_registry_client **ret, struct dc_err *err)
{
    registry.events = *events;
    return __real_dc_registry_client_new(loop, http, access, events, ret, err);
}

static void send_manifest(struct dc_loop_work *work)
{
    (void)work;
    registry.events.done(registry.events.arg, registry.manifest, registry.layers[0].digest,
                         &(struct dc_err){0});
}

int __wrap_dc_registry_get_manifest(struct dc_registry_client *c, const char *version,
                                    struct dc_err *err)
{
    (void)c;
    (void)version;
    (void)err;
    registry.answer.run = send_manifest;
    dc_loop_post(registry.loop, &registry.answer);
    return 0;
}

int __wrap_dc_source_http_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                               const struct dc_source_options *options, struct dc_waker waker,
                               struct dc_source **ret, struct dc_err *err)
{
    const struct served_layer *l = registry.layers;

    while (!strstr(spec->url, l->digest))
        l++;
    const struct dc_source_memory blob = {.data = l->tar.data, .len = l->tar.len};
    assert(options->window_at + options->window_bytes <= blob.len);
    assert(dc_source_memory_open(loop, &blob, waker, ret, err) == 0);
    return options->window_bytes == 0
               ? 0
               : dc_stage_seek(&(*ret)->st, options->window_at, options->window_bytes, err);
}

/* --- What it serves --- */

static void add_entry(struct t_tar *tar, char *line)
{
    char *link = strchr(line, ' ');
    struct t_tar_entry e = {.name = line + 1, .type = line[0]};

    e.size = e.type == '0' ? strlen(line) : 0;
    if (link && (e.type == '1' || e.type == '2')) {
        *link++ = '\0';
        e.link = strlen(link) <= 100 ? link : "long";
    }
    if (strlen(e.name) > 100) {
        t_tar_pax(tar, "path", e.name, strlen(e.name));
        e.name = "long";
    }
    t_tar_add(tar, &e);
}

static void take_line(char *line)
{
    const size_t which = line[0] == '-';

    if (line[0] && strchr("=mor", line[0]) && registry.n_layers < LAYERS_MAX)
        registry.layers[registry.n_layers++].line = line;
    else if ((line[0] == '+' || line[0] == '-') && registry.n_patterns[which] < PATTERNS_MAX)
        registry.patterns[which][registry.n_patterns[which]++] = line + 1;
    else if (line[0] >= '0' && line[0] <= '7' && registry.n_layers > 0)
        add_entry(&registry.layers[registry.n_layers - 1].tar, line);
}

static json_t *describe_layer(struct served_layer *l)
{
    const char kind = l->line[0];
    char hex[DC_SHA256_HEX];
    struct dc_err err = {0};
    json_t *notes = json_object();

    t_tar_end(&l->tar);
    assert(dc_sha256_hex(l->tar.data, l->tar.len, hex, &err) == 0);
    (void)snprintf(l->digest, sizeof l->digest, "sha256:%s", hex);
    if (kind != '=')
        (void)json_object_set_new(
            notes, kind == 'm' ? "org.cncf.model.filepath" : "org.opencontainers.image.title",
            json_string(l->line + 1));
    if (kind == 'o')
        (void)json_object_set_new(notes, "io.deis.oras.content.unpack", json_string("true"));
    return json_pack("{ss ss sI so}", "mediaType",
                     kind == 'm' ? "application/vnd.cncf.model.weight.v1.tar"
                                 : "application/vnd.oci.image.layer.v1.tar",
                     "digest", l->digest, "size", (json_int_t)l->tar.len, "annotations", notes);
}

static json_t *make_manifest(void)
{
    json_t *layers = json_array();

    for (size_t i = 0; i < registry.n_layers; i++)
        assert(json_array_append_new(layers, describe_layer(&registry.layers[i])) == 0);
    return json_pack("{s{ss} so}", "config", "mediaType",
                     "application/vnd.oci.image.config.v1+json", "layers", layers);
}

/* --- Counting and filling --- */

/* No wakeup is needed, because the test steps them after each loop iteration. */
static void ignore_wake(void *arg)
{
    (void)arg;
}

static void await_event(void)
{
    struct dc_err err = {0};

    assert(dc_loop_step(registry.loop, 1000, &err) == 0);
}

static struct dc_source_info count_files(const struct dc_source_spec *source,
                                         struct dc_err *err)
{
    struct dc_files_probe *p = NULL;
    struct dc_source_info info = {0};

    if (dc_files_probe_open(registry.loop, source, (struct dc_waker){.wake = ignore_wake}, &p,
                            err) != 0)
        return info;
    while (dc_files_probe_step(p, &info, err) == DC_PULL_WAIT)
        await_event();
    dc_files_probe_close(p);
    return info;
}

static struct dc_fill_progress fill_directory(const struct dc_fill_spec *spec,
                                              struct dc_err *err)
{
    struct dc_files_fill *f = NULL;
    struct dc_fill_progress progress = {0};

    if (dc_files_fill_open(registry.loop, spec, &(struct dc_source_options){0},
                           (struct dc_waker){.wake = ignore_wake}, &f, err) != 0)
        return progress;
    while (dc_files_fill_step(f, err) == DC_PULL_WAIT)
        await_event();
    while (err->kind != DC_OK && !dc_files_fill_abort(f, err))
        await_event();
    dc_files_fill_progress(f, &progress);
    dc_files_fill_close(f);
    return progress;
}

static void compare_count_and_fill(const struct dc_fill_spec *spec)
{
    struct dc_err of_count = {0}, of_fill = {0}, err = {0};
    const struct dc_source_info info = count_files(&spec->source, &of_count);
    const struct dc_fill_progress progress = fill_directory(spec, &of_fill);
    struct tree_size found = {0};

    if (of_fill.kind != DC_OK) {
        assert(scratch_count_names(spec->target_path) == 0);
        /* Counting detects neither damage nor conflicts with names in the target. */
        assert(info.files == 0 || of_fill.kind == DC_CORRUPT ||
               strstr(of_fill.msg, DC_FILES_STAGING));
        return;
    }
    assert(of_count.kind == DC_OK);
    assert(tree_size_add(AT_FDCWD, spec->target_path, &found, &err) == 0);
    assert(found.files == progress.files && found.bytes == progress.image);
    assert(found.files == info.files && found.bytes == info.virtual_bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    struct scratch_dir dir;
    struct dc_err err = {0};
    const struct dc_fill_spec spec = {.source = {.kind = DC_SOURCE_FILES,
                                                 .url = "docker://127.0.0.1:1/files:1",
                                                 .include = registry.patterns[0],
                                                 .exclude = registry.patterns[1],
                                                 .probe_bytes = DC_FILES_PROBE_BYTES},
                                      .connections = 1,
                                      .target = DC_TARGET_DIRECTORY,
                                      .target_path = dir.path};
    char *rest = text;

    registry = (struct registry){0};
    for (unsigned n = 0; rest && n < LINES_MAX; n++)
        take_line(strsep(&rest, "\n"));
    if (registry.n_layers == 0)
        return 0;
    registry.manifest = make_manifest();
    assert(dc_loop_new(&registry.loop, &err) == 0);
    scratch_dir_make(&dir);
    compare_count_and_fill(&spec);
    scratch_dir_remove(&dir);
    dc_loop_free(registry.loop);
    json_decref(registry.manifest);
    for (size_t i = 0; i < registry.n_layers; i++)
        free(registry.layers[i].tar.data);
    return 0;
}
