// SPDX-License-Identifier: Apache-2.0
/* cli/populate/import.c - decant import: populate a new PVC from a URL. */
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/volume/claim_size.h"
#include "cli/commands.h"
#include "cli/common/content_type.h"
#include "cli/common/preflight.h"
#include "cli/common/text_output.h"
#include "cli/populate/populate.h"
#include "copy/arguments.h"
#include "shared/source_spec/import_kinds.h"

#define S3_PREFIX "s3+"
/*
 * Estimated ratios of extracted size to archive size. The real size is unknown until
 * extraction.
 */
#define TAR_GROWTH        2
#define COMPRESSED_GROWTH 6
/*
 * Timeout for probing the source from this computer. The server may be reachable only from the
 * cluster.
 */
#define CONTENT_PROBE_MS 10000

struct import_command {
    struct cli_population population;
    bool lacks_evidence; /* The spec is for a disk, but nothing has shown yet that it is one. */
};

static struct import_command *get_command(struct cli_population *p)
{
    return dc_container_of(p, struct import_command, population);
}

/*
 * Return the field of an Import's spec that takes this URL, such as "s3", or NULL for an
 * unknown scheme.
 */
static const char *find_source_field(const char *url)
{
    static const char *const schemes[][2] = {
        {"http://", "http"},         {"https://", "http"},         {"s3://", "s3"},
        {S3_PREFIX "http://", "s3"}, {S3_PREFIX "https://", "s3"}, {"gs://", "gcs"},
        {"docker://", "registry"},   {"hf://", "huggingFace"},     {"nbd://", "nbd"},
        {"nbds://", "nbd"},
    };

    for (size_t i = 0; i < DC_LEN(schemes); i++)
        if (dc_starts_with(url, schemes[i][0]))
            return schemes[i][1];
    return NULL;
}

/* Returns CLI_CONTENT_AUTO if neither the options nor the URL show what the source is. */
static enum cli_content choose_content(const struct cli_settings *s, const char *field)
{
    const bool in_bucket = strcmp(field, "s3") == 0 || strcmp(field, "gcs") == 0;
    dc_autofree char *path = dc_xstrndup(s->url, strcspn(s->url, "?#"));

    if (s->content != CLI_CONTENT_AUTO)
        return (enum cli_content)s->content;
    if (strcmp(field, "huggingFace") == 0 || (in_bucket && dc_ends_with(s->url, "/")))
        return CLI_CONTENT_FILES;
    if (s->disk || s->volume_mode == CLI_MODE_BLOCK)
        return CLI_CONTENT_IMAGE;
    const enum cli_content guess = cli_guess_content(path);
    if (strcmp(field, "http") == 0 || (in_bucket && guess == CLI_CONTENT_ARCHIVE))
        return guess;
    if (cli_has_file_options(s))
        return CLI_CONTENT_FILES;
    return in_bucket && guess != CLI_CONTENT_IMAGE ? CLI_CONTENT_AUTO : CLI_CONTENT_IMAGE;
}

static int fail_unknown_content(struct cli_population *p, struct dc_err *err)
{
    p->code = COPY_EXIT_USAGE;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "cannot tell whether the source is a disk image. Set --content image to "
                   "write it as a disk, or --content files to store it as a file");
}

static int make_spec(struct import_command *c, struct dc_err *err)
{
    const struct cli_settings *s = c->population.session.settings;

    static const char *const types[] = {[CLI_CONTENT_IMAGE] = "kubevirt",
                                        [CLI_CONTENT_ARCHIVE] = "archive",
                                        [CLI_CONTENT_FILES] = "files"};
    const char *field = find_source_field(s->url);

    if (!field)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the URL must start with https://, http://, s3://, s3+https://, gs://, docker://, "
            "hf:// or nbd://. For a local file, use `kubectl decant upload`");
    if (s->checksum && s->checksum_file)
        return dc_fail(err, DC_BAD_INPUT, 0, "set either --checksum or --checksum-file");
    const enum cli_content chosen = choose_content(s, field);
    const enum cli_content content = chosen == CLI_CONTENT_AUTO ? CLI_CONTENT_IMAGE : chosen;
    c->lacks_evidence = chosen == CLI_CONTENT_AUTO;
    if (s->disk && (content != CLI_CONTENT_IMAGE || strcmp(field, "nbd") == 0))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--disk selects a disk in an archive or container image. Remove it");
    if (cli_check_content_options(s, content, err) != 0)
        return -1;
    c->population.spec =
        json_pack("{ss s{ss ss* ss* ss*} ss* ss* so*}", "contentType", types[content], field,
                  "url", s->url + (dc_starts_with(s->url, S3_PREFIX) ? strlen(S3_PREFIX) : 0),
                  "secretRef", s->secret, "certConfigMap", s->ca_config_map, "disk", s->disk,
                  "checksum", s->checksum, "checksumFile", s->checksum_file, "trustSystemCAs",
                  s->trust_system_cas ? json_true() : NULL);
    return cli_add_file_options(s, c->population.spec)
               ? 0
               : cli_fail_invalid_text(err, "an argument");
}

/* Whether the node agent has refused a loopback address, which meant the user's computer. */
static bool is_refused_as_loopback(const char *url, const json_t *error)
{
    static const char *const hosts[] = {"localhost:", "localhost/", "127.", "[::1]"};
    const char *host = strstr(url, "://") + strlen("://");

    for (size_t i = 0; i < DC_LEN(hosts); i++)
        if (dc_starts_with(host, hosts[i]))
            return dc_json_text_is(error, "remedy", dc_remedy_code(DC_REMEDY_ACCESS)) &&
                   !dc_json_at(error, "httpStatus") && !dc_json_at(error, "problem");
    return false;
}

static enum cli_progress check_probe(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_population *p = arg;
    dc_autojson json_t *import = NULL;

    if (cli_get(&p->session, DC_KUBE_IMPORT, p->session.settings->claim, &import, err) !=
        DC_KUBE_DONE)
        return CLI_FAILED;
    const json_t *probed = dc_json_condition(import, "Probed");
    if (dc_json_text_is(probed, "status", "True")) {
        const uint64_t required =
            (uint64_t)(p->pvc.block ? 0
                                    : dc_json_int(import, "status.requiredSize.filesystem"));
        const uint64_t chosen = cli_choose_pvc_size(
            (uint64_t)dc_json_int(import, "status.virtualSize"), p->pvc.block);

        /*
         * A known size in any format but raw comes from an image header or an archive, which
         * shows that the source is a disk.
         */
        if (chosen > 0 && !dc_json_text_is(import, "status.format", "raw"))
            get_command(p)->lacks_evidence = false;
        if (p->pvc.bytes == 0)
            p->pvc.bytes = DC_MAX(chosen, dc_align_up(required, DC_GIB));
        return CLI_DONE;
    }
    if (dc_json_has_condition(import, "Stalled") &&
        !dc_json_text_is(import, "status.error.remedy", "Retry")) {
        const char *cause = dc_json_str(import, "status.error.message");
        char advice[DC_ADVICE_SIZE];

        p->code = COPY_EXIT_WRONG;
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s%s",
                      cause ? cause : dc_json_text_or_empty(probed, "message"),
                      cli_advise_import(p->session.settings, import, advice));
        if (is_refused_as_loopback(p->session.settings->url,
                                   dc_json_at(import, "status.error")))
            dc_err_append(err,
                          ". The cluster reads this URL, so it does not lead to your computer. "
                          "For a local file, use `kubectl decant upload`");
        return CLI_FAILED;
    }
    /* If nothing can probe the source, the worker pod that populates the PVC reads it first. */
    p->has_no_agent = dc_json_text_is(probed, "reason", "NoAgent");
    if (p->has_no_agent)
        return CLI_DONE;
    if (probed)
        cli_describe_condition(probed, state);
    else
        cli_describe_step(state, "waiting for Decant to inspect the source");
    return CLI_WAITS;
}

/*
 * Return the size of the data by inspecting the source from this computer, as `decant inspect`
 * does. Returns 0 if that fails.
 */
static uint64_t measure_source_locally(struct cli_population *p, struct dc_err *err)
{
    const struct cli_settings *s = p->session.settings;
    const struct copy_settings inspect = {.source = s->url,
                                          .accepts_files = true,
                                          .disk = s->disk,
                                          .include = s->include,
                                          .exclude = s->exclude,
                                          .lists_files =
                                              dc_json_text_is(p->spec, "contentType", "files")};
    DC_AUTO(copy_source_done) struct copy_source source = {0};
    struct dc_source_info info;

    if (dc_starts_with(s->url, S3_PREFIX) || copy_source_parse(&inspect, &source, err) != 0)
        return 0;
    const int rc = cli_probe_source(&p->session, &source.spec, 0, &info, err);
    if (!dc_json_text_is(p->spec, "contentType", "archive"))
        return rc == 0 && info.virtual_bytes > 0
                   ? dc_claim_room_for_files(info.virtual_bytes, info.files + info.folders)
                   : 0;
    if (info.served_bytes > 0)
        cli_notify(&p->session,
                   "the size of the PVC is an estimate. To override it, set --size");
    return info.served_bytes *
           (strcmp(info.format, "tar") == 0 ? TAR_GROWTH : COMPRESSED_GROWTH);
}

/*
 * Waiting for the probe reports a wrong URL before a PVC exists. With --size, that is not worth
 * a download of all layers, which Decant skips once the PVC exists.
 */
static bool should_await_probe(struct cli_population *p)
{
    const struct cli_settings *s = p->session.settings;

    if (s->dry_run)
        return false;
    return s->size == 0 || get_command(p)->lacks_evidence ||
           (!s->no_wait && !dc_import_has_layers(p->spec));
}

static int inspect_source(struct cli_population *p, struct dc_err *err)
{
    const struct cli_settings *s = p->session.settings;
    struct dc_err cause = {0};

    if (should_await_probe(p) && cli_wait(&p->session, check_probe, p, 0, err) != CLI_DONE)
        return -1;
    if (get_command(p)->lacks_evidence)
        return fail_unknown_content(p, err);
    if (p->pvc.bytes == 0)
        p->pvc.bytes = cli_choose_pvc_size(measure_source_locally(p, &cause), p->pvc.block);
    if (p->session.interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    if (p->pvc.bytes > 0)
        return 0;
    if ((s->dry_run || p->has_no_agent) && cause.kind != DC_OK)
        cli_notify(&p->session, "cannot inspect the source from this computer: %s", cause.msg);
    p->code = COPY_EXIT_USAGE;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the size of the data is not known in advance. Set --size");
}

/*
 * If the file name is ambiguous, detect the content type from the data, as decant upload does.
 * Returns NULL to keep the current type.
 */
static const char *detect_content_type(struct cli_population *p)
{
    const struct cli_settings *s = p->session.settings;
    const bool is_archive = dc_json_text_is(p->spec, "contentType", "archive");
    bool *lacks_evidence = &get_command(p)->lacks_evidence;
    const bool is_on_web = json_object_get(p->spec, "http") != NULL;
    DC_AUTO(copy_source_done) struct copy_source source = {0};
    struct dc_source_info info = {0};
    struct dc_err cause = {0};

    if (s->content != CLI_CONTENT_AUTO || s->volume_mode == CLI_MODE_BLOCK || s->device_nodes ||
        cli_has_file_options(s) || !(is_archive || *lacks_evidence))
        return NULL;
    if (is_on_web &&
        copy_source_parse(&(struct copy_settings){.source = s->url}, &source, &cause) == 0) {
        source.spec.probe_bytes = 1; /* Also look for a partition table or a file system. */
        (void)cli_probe_source(&p->session, &source.spec, CONTENT_PROBE_MS, &info, &cause);
    }
    if (!is_archive) {
        *lacks_evidence = !cli_is_evidently_disk(&info) && !cli_is_unlike_disk(&info);
        return cli_is_unlike_disk(&info) ? "files" : NULL;
    }
    if (info.disk[0]) {
        cli_notify(&p->session, "importing the disk image in this archive. To extract all "
                                "files instead, set --content archive");
        return "kubevirt";
    } else if (dc_err_problem(&cause) != DC_PROBLEM_ARCHIVE) {
        cli_notify(&p->session, "extracting all files. To import a disk image from this "
                                "archive instead, set --content image");
    }
    return NULL;
}

static int run_import(struct cli_population *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const char *type = detect_content_type(p);
    struct dc_err found = {0};

    if (type)
        (void)dc_json_put(p->spec, "contentType", json_string(type));
    p->pvc.block = dc_json_text_is(p->spec, "contentType", "kubevirt");
    if (!s->settings->dry_run) {
        (void)cli_require_object(s, DC_KUBE_SECRET, s->settings->secret, err);
        (void)cli_require_object(s, DC_KUBE_CONFIGMAP, s->settings->ca_config_map, &found);
        (void)cli_collect_failure(s, &found, err);
    }
    (void)cli_plan_pvc(s, NULL, &p->pvc, &found);
    return cli_collect_failure(s, &found, err) == 0 ? cli_populate(p, err) : -1;
}

enum copy_exit cli_import(const struct cli_settings *s)
{
    struct import_command c = {.population = {.session.settings = s,
                                              .pvc.source_kind = DC_KUBE_IMPORT,
                                              .inspect = inspect_source}};
    struct cli_population *p = &c.population;
    struct dc_err err = {0};

    if (make_spec(&c, &err) != 0)
        p->code = COPY_EXIT_USAGE;
    else if (cli_session_open(&p->session, s, &err) == 0)
        (void)run_import(p, &err);
    json_decref(p->spec);
    return cli_finish(&p->session, p->code, &err);
}
