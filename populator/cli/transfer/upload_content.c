// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/upload_content.c - decides what an upload contains, and how large its PVC has to
 * be.
 */
#include <string.h>

#include "archive/virtual_tar.h"
#include "base/err.h"
#include "base/volume/claim_size.h"
#include "cli/common/content_type.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/transfer/measure_archive.h"
#include "cli/transfer/upload.h"
#include "registry/disk_name.h"
#include "wrapper/disk_in_archive.h"

#define FD_PATH_SIZE 32

/*
 * Determine the content type from the options, the Upload and the file name. Returns
 * CLI_CONTENT_AUTO if the data has to be inspected.
 */
static enum cli_content find_stated_content(const struct cli_upload_claim *a,
                                            const struct cli_upload_file *file)
{
    const struct cli_settings *s = a->settings;

    if (file->directory)
        return CLI_CONTENT_ARCHIVE;
    if (s->file_name)
        return CLI_CONTENT_FILES;
    if (s->content != CLI_CONTENT_AUTO)
        return (enum cli_content)s->content;
    if (dc_json_text_is(a->observed, "spec.contentType", "kubevirt") ||
        s->volume_mode == CLI_MODE_BLOCK)
        return CLI_CONTENT_IMAGE;
    /*
     * Treat HTML as an ordinary file. decant import does not, because there it usually means a
     * wrong download link.
     */
    if (cli_guess_content(file->path) == CLI_CONTENT_FILES ||
        cli_has_extension(file->path, ".html .htm"))
        return CLI_CONTENT_FILES;
    return a->observed && !cli_has_extension(file->path, CLI_AMBIGUOUS_EXTENSIONS)
               ? CLI_CONTENT_ARCHIVE
               : CLI_CONTENT_AUTO;
}

/*
 * Decide whether raw data with an ambiguous extension is a disk or a file. With --size or an
 * existing PVC, scripts rely on the default being a disk.
 */
static enum cli_content choose_disk_or_file(const struct cli_upload_claim *a,
                                            const struct cli_upload_file *file,
                                            const struct dc_source_info *info)
{
    const bool is_ambiguous = cli_has_extension(file->path, CLI_AMBIGUOUS_EXTENSIONS) ||
                              (cli_is_unlike_disk(info) && !file->is_stream &&
                               cli_guess_content(file->path) == CLI_CONTENT_AUTO);

    if (strcmp(info->format, "raw") != 0 || !is_ambiguous)
        return CLI_CONTENT_IMAGE;
    if (cli_has_file_options(a->settings) ||
        dc_json_text_is(a->observed, "spec.contentType", "archive") ||
        (cli_is_unlike_disk(info) && a->settings->size == 0 && !a->claim_uid))
        return CLI_CONTENT_FILES;
    cli_notify(a->session, "uploading a raw disk image. To store it as a file instead, set %s",
               file->is_stream ? "--file-name" : "--content files");
    return CLI_CONTENT_IMAGE;
}

/* Probe the open file. `ret_path` receives a path to it, which hides its name. */
static int probe_file(const struct cli_upload_claim *a, const struct cli_upload_file *file,
                      char ret_path[FD_PATH_SIZE], struct dc_source_info *ret,
                      struct dc_err *err)
{
    (void)snprintf(ret_path, FD_PATH_SIZE, "/proc/self/fd/%d", file->fd);
    return cli_probe_source(a->session,
                            &(struct dc_source_spec){.kind = DC_SOURCE_FILE, .url = ret_path},
                            0, ret, err);
}

/* Only the name can reveal one piece of a split raw disk, and the agent does not learn it. */
static int check_disk_name(const struct cli_upload_claim *a, const struct cli_upload_file *file,
                           struct dc_err *err)
{
    struct dc_source_info info;
    char path[FD_PATH_SIZE];

    if (a->content != CLI_CONTENT_IMAGE ||
        !dc_name_is_split_piece(file->path, &(struct dc_disk_piece){0}))
        return 0;
    (void)probe_file(a, file, path, &info, &(struct dc_err){0});
    /* An archive or an image header shows the agent where the data has to end. */
    if (info.disk[0] || info.image.version > 0)
        return 0;
    return dc_wrapper_check_name(file->path, info.inner[0] ? 0 : file->size, err);
}

/*
 * Return the space that the data needs, and resolve CLI_CONTENT_AUTO. Returns 0 if the size is
 * unknown, with any error in *err.
 */
static uint64_t measure_file(struct cli_upload_claim *a, const struct cli_upload_file *file,
                             struct dc_err *err)
{
    const bool stops_at_disk =
        a->content == CLI_CONTENT_AUTO && !cli_has_file_options(a->settings);
    struct cli_survey survey = {0};
    struct dc_source_info info;
    char path[FD_PATH_SIZE];

    const int rc = probe_file(a, file, path, &info, err);
    const char *format = info.inner[0] && !info.disk[0] ? info.inner : info.format;
    const bool is_zip = strcmp(format, "zip") == 0;
    const bool is_archive =
        info.disk[0] ? !stops_at_disk : is_zip || strcmp(format, "tar") == 0;

    if (a->content != CLI_CONTENT_IMAGE && is_archive && !a->session->interrupted) {
        dc_err_clear(err);
        if (cli_survey_archive(a->session, path, stops_at_disk, &survey, err) == 0 &&
            !(survey.disks > 0 && stops_at_disk)) {
            a->content = CLI_CONTENT_ARCHIVE;
            return dc_claim_room_for_files(survey.bytes + (is_zip ? file->size : 0),
                                           survey.entries + 1);
        }
    }
    if (a->content == CLI_CONTENT_AUTO && (info.disk[0] || survey.disks > 0))
        cli_notify(a->session, "uploading the disk image in this archive. To extract all files "
                               "instead, set --content archive");
    if (a->content == CLI_CONTENT_AUTO)
        a->content = choose_disk_or_file(a, file, &info);
    if (a->content == CLI_CONTENT_FILES)
        return dc_claim_room_for_files(file->size, 1);
    return rc == 0 && a->content == CLI_CONTENT_IMAGE ? info.virtual_bytes : 0;
}

int cli_upload_inspect(struct cli_upload_claim *a, const struct cli_upload_file *file,
                       struct dc_err *err)
{
    const bool needs_size = !a->claim_uid && a->settings->size == 0;
    struct dc_err cause = {0};
    uint64_t bytes = 0;

    a->content = find_stated_content(a, file);
    if (file->directory || a->content == CLI_CONTENT_FILES)
        bytes = dc_claim_room_for_files(
            file->size, file->directory ? dc_tar_file_count(file->directory) : 1);
    else if (needs_size || a->content == CLI_CONTENT_AUTO)
        bytes = measure_file(a, file, &cause);
    if (a->session->interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    if (check_disk_name(a, file, err) != 0)
        return -1;
    /* The agent would refuse an ordinary file too, but only after its PVC has been created. */
    if ((needs_size && (cause.kind == DC_BAD_INPUT || cause.kind == DC_UNSUPPORTED ||
                        cause.kind == DC_CORRUPT)) ||
        (file->is_stream && !a->claim_uid &&
         dc_err_problem(&cause) == DC_PROBLEM_ORDINARY_FILE && a->content == CLI_CONTENT_IMAGE))
        return dc_fail(
            err, cause.kind, 0, "%.400s. To store the file unchanged, %s %s", cause.msg,
            a->settings->volume_mode == CLI_MODE_BLOCK ? "replace --volume-mode block with"
                                                       : "set",
            file->is_stream ? "--file-name" : "--content files");
    if (needs_size && bytes == 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the size of the data in %s is not known in advance. Set --size",
                       file->path);
    a->pvc = (struct cli_new_pvc){.source_kind = DC_KUBE_UPLOAD,
                                  .block = a->content == CLI_CONTENT_IMAGE};
    if (!a->claim_uid && cli_plan_pvc(a->session, NULL, &a->pvc, err) != 0)
        return -1;
    if (file->directory && !a->claim_uid && !a->settings->owner && a->pvc.lacks_csi)
        cli_notify(a->session,
                   "the volume gets the owner and mode of the local directory, and fsGroup "
                   "may not apply to this storage. For pods of another user, set --owner");
    if (needs_size)
        a->pvc.bytes = cli_choose_pvc_size(bytes, a->pvc.block);
    return 0;
}
