// SPDX-License-Identifier: Apache-2.0
/* copy/push.c - "decant push", which stores a disk in a bucket, directory or registry. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "age/age.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "base/time/duration.h"
#include "bucket/object_url.h"
#include "chain/names.h"
#include "copy/arguments.h"
#include "copy/options.h"
#include "copy/progress.h"
#include "copy/report.h"
#include "copy/signals.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "fill/source_hold.h"
#include "push/missing_data.h"
#include "push/ownership/standalone.h"
#include "push/push.h"
#include "push/sandboxed_push.h"
#include "registry/reference.h"
#include "sandbox/sandbox.h"
#include "store/directory/directory.h"

/*
 * The storage format depends on DISK's contents and on the URL's extension.
 *
 * A push treats DISK as raw bytes and never converts images. An image may be stored unchanged
 * or compressed, because an import detects it again. If it were wrapped in qcow2, an import
 * would mistake the image file for the raw disk.
 */

#define CONVERT \
    "convert it to a raw disk with \"decant copy DISK disk.img\", and push the result"
#define AS_DISK "If it really is a raw disk, add --raw-disk"

/* --- Probing DISK --- */

struct disk_probe {
    struct dc_loop *loop;
    struct dc_source_info info; /* The format is also "raw" for a directory. */
    struct dc_err err;          /* The error that decant copy would report for DISK. */
    bool device;
};

static void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct disk_probe *c = arg;

    c->info = *info;
    c->err = *err;
    dc_loop_stop(c->loop);
}

/*
 * Detects DISK's format. Skips anything but a block device or non-empty file, leaving any error
 * to the push.
 */
static int probe_disk(const char *path, struct disk_probe *c, struct dc_err *err)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_FILE, .url = path};
    const struct dc_probe_events events = {.done = on_probed, .arg = c};
    struct dc_probe *probe = NULL;
    struct stat st;

    *c = (struct disk_probe){.info.format = "raw"};
    if (stat(path, &st) != 0 ||
        !(S_ISBLK(st.st_mode) || (S_ISREG(st.st_mode) && st.st_size > 0)))
        return 0;
    c->device = S_ISBLK(st.st_mode);
    if (dc_loop_new(&c->loop, err) == 0 &&
        dc_probe_start(c->loop, &spec, &events, &probe, err) == 0)
        (void)dc_loop_run(c->loop, err);
    dc_loop_free(c->loop);
    if (err->kind == DC_OK && !c->info.format[0]) /* Nothing could be read at all. */
        return dc_fail(err, DC_DEVICE, 0, "DISK %s: %s", path, c->err.msg);
    return err->kind == DC_OK ? 0 : -1;
}

static bool is_format(const struct disk_probe *c, const char *format)
{
    return strcmp(c->info.format, format) == 0;
}

static bool is_raw(const struct disk_probe *c)
{
    return is_format(c, "raw") && c->err.kind == DC_OK;
}

/* --- File name extensions --- */

static const char *const export_names[] = {
    [COPY_FILE_RAW] = "raw",         [COPY_FILE_QCOW2] = "qcow2", [COPY_FILE_GZIP] = "gzip",
    [COPY_FILE_ZSTD] = "zstd",       [COPY_FILE_TAR] = "tar",     [COPY_FILE_TAR_GZ] = "tar.gz",
    [COPY_FILE_TAR_ZST] = "tar.zst",
};

/*
 * Known extensions. The first match wins. COPY_FILE_AUTO marks formats that push cannot write.
 */
static const struct file_extension {
    /* The extension, and the format name that a probe reports for such files. */
    const char *text, *magic;
    enum copy_file_format format;
} endings[] = {
    {".tar.gz", "", COPY_FILE_TAR_GZ},  {".tar.zst", "", COPY_FILE_TAR_ZST},
    {".tar", "", COPY_FILE_TAR},        {".qcow2", "qcow2", COPY_FILE_QCOW2},
    {".gz", "gzip", COPY_FILE_GZIP},    {".zst", "zstd", COPY_FILE_ZSTD},
    {".qcow", "qcow2", COPY_FILE_AUTO}, {".tgz", "gzip", COPY_FILE_AUTO},
    {".gzip", "gzip", COPY_FILE_AUTO},  {".zstd", "zstd", COPY_FILE_AUTO},
    {".xz", "xz", COPY_FILE_AUTO},      {".txz", "xz", COPY_FILE_AUTO},
    {".bz2", "bzip2", COPY_FILE_AUTO},  {".vmdk", "vmdk", COPY_FILE_AUTO},
    {".vdi", "vdi", COPY_FILE_AUTO},    {".vhd", "vhd", COPY_FILE_AUTO},
    {".vhdx", "vhdx", COPY_FILE_AUTO},  {".ova", "tar", COPY_FILE_AUTO},
    {".zip", "zip", COPY_FILE_AUTO},    {".7z", "7z", COPY_FILE_AUTO},
    {".rar", "rar", COPY_FILE_AUTO},    {".lz4", "lz4", COPY_FILE_AUTO},
    {".lzma", "lzma", COPY_FILE_AUTO},  {".lzo", "lzop", COPY_FILE_AUTO},
    {".qed", "qed", COPY_FILE_AUTO},    {".vma", "vma", COPY_FILE_AUTO},
    {".xva", "tar", COPY_FILE_AUTO},
};

static const struct file_extension *find_ending(const char *url, bool is_encrypted)
{
    size_t len = strlen(url) -
                 (is_encrypted && dc_ends_with(url, DC_AGE_ENDING) ? strlen(DC_AGE_ENDING) : 0);

    for (size_t i = 0; i < DC_LEN(endings); i++) {
        size_t n = strlen(endings[i].text);

        if (len >= n && strncasecmp(url + len - n, endings[i].text, n) == 0)
            return &endings[i];
    }
    return NULL;
}

static bool is_push_to_registry(const struct copy_settings *s)
{
    return strncmp(s->target, DC_REGISTRY_SCHEME, strlen(DC_REGISTRY_SCHEME)) == 0;
}

static bool is_push_to_chain(const struct copy_settings *s)
{
    return !is_push_to_registry(s) && dc_chain_is_index(s->target);
}

/* --- Choosing the format --- */

static int choose_format_by_url(const struct copy_settings *s, const struct disk_probe *c,
                                unsigned *ret, struct dc_err *err)
{
    const struct file_extension *e = find_ending(s->target, s->key != NULL);

    if (is_push_to_registry(s))
        *ret = is_format(c, "qcow2") ? COPY_FILE_RAW : COPY_FILE_QCOW2;
    else if (is_push_to_chain(s) || (s->key && !e))
        *ret = COPY_FILE_ZSTD;
    else if (!e || is_format(c, e->magic))
        *ret = COPY_FILE_RAW;
    else if (e->format != COPY_FILE_AUTO)
        *ret = e->format;
    else
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "URL ends in %s, a format that push does not write; use a name that ends in .img, "
            ".qcow2, .gz or .zst, or set --format to store it under this name anyway",
            e->text);
    return 0;
}

/* For a DISK that is not raw, checks that an import would get back the disk inside it. */
static int check_content(const struct copy_settings *s, const struct disk_probe *c,
                         unsigned format, struct dc_err *err)
{
    const bool packs = format == COPY_FILE_GZIP || format == COPY_FILE_ZSTD;

    /* In a bucket, the files of an image can be pushed one by one. */
    if ((s->file_format == COPY_FILE_RAW && !is_push_to_registry(s)) || format >= COPY_FILE_TAR)
        return 0;
    if (c->err.kind == DC_OK && c->info.image.data_file[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%.80s only describes a disk whose data is in other files, such as %s. "
                       "Push the directory that contains them, or " CONVERT,
                       s->source, c->info.image.data_file);
    if (s->file_format == COPY_FILE_RAW)
        return 0;
    if (c->err.kind != DC_OK)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%.80s could not be read back as a disk: %.320s. " AS_DISK, s->source,
                       c->err.msg);
    if (format == COPY_FILE_QCOW2 && is_format(c, "qcow2"))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s is already a qcow2 image; use --format raw to store it unchanged. " AS_DISK,
            s->source);
    /* A guest controls a device's first bytes, so do not trust the detected format. */
    if (c->device)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the device %s appears to contain %s data; to store the disk inside "
                       "that data, " CONVERT ". " AS_DISK,
                       s->source, c->info.format);
    if (format == COPY_FILE_QCOW2 || (packs && c->info.inner[0]))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is in the format %s, which push does not convert to %s; " CONVERT
                       ". " AS_DISK,
                       s->source, c->info.format, export_names[format]);
    return 0;
}

/* A directory that contains only disk.img is pushed as that raw disk. */
static bool is_meant_as_raw_disk(const struct copy_settings *s)
{
    struct stat st;

    return s->raw_disk || (stat(s->source, &st) == 0 && !S_ISREG(st.st_mode));
}

/*
 * Probes DISK and sets the spec's fields for the format and the content. *ret_lookalike
 * means that a file that decant copy refuses is stored as it is, and reading it will require
 * --compression. Fails with DC_BAD_INPUT if the disk could not be restored or the URL's
 * extension would be misleading.
 */
static int choose_push_format(const struct copy_settings *s, struct dc_push_spec *spec,
                              bool *ret_lookalike, struct dc_err *err)
{
    unsigned format = s->file_format;
    struct disk_probe c;
    bool tree = false;

    if (probe_disk(s->source, &c, err) != 0)
        return -1;
    if (s->raw_disk)
        c = (struct disk_probe){.info.format = "raw"};
    if ((format == COPY_FILE_AUTO && choose_format_by_url(s, &c, &format, err) != 0) ||
        (!is_raw(&c) && check_content(s, &c, format, err) != 0))
        return -1;
    if (is_push_to_registry(s) && format != COPY_FILE_RAW && format != COPY_FILE_QCOW2)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--format %s is for s3://; a container image has a raw or qcow2 disk",
                       export_names[format]);
    spec->format = dc_export_format_parse(export_names[format], &tree);
    spec->content = tree ? DC_PUSH_TREE : DC_PUSH_DISK;
    if (is_push_to_chain(s) && s->file_format == COPY_FILE_AUTO)
        spec->content = DC_PUSH_ANY;
    spec->disk_name =
        format == COPY_FILE_QCOW2 || is_format(&c, "qcow2") ? "disk.qcow2" : "disk.img";
    spec->disk_kind = is_raw(&c) ? DC_BACKUP_RAW_DISK : DC_BACKUP_IMAGE;
    spec->refuses_ambiguous_disk = !is_push_to_chain(s) && is_meant_as_raw_disk(s);
    *ret_lookalike = c.err.kind != DC_OK;
    return 0;
}

/* --- The push --- */

#define MAX_TRIES 10
#define INTERRUPT_MESSAGE \
    "decant push: interrupted; the same command sends only what is missing\n"
#define INTERRUPT_MESSAGE_ENCRYPTED "decant push: interrupted; an encrypted push starts over\n"

struct push_command {
    char source_id[DC_SOURCE_ID_SIZE];
    const struct copy_settings *s;
    /* The settings with URL as the source. `to` points into them. */
    struct copy_settings as_source;
    struct copy_source to; /* The destination, parsed and authenticated like a source. */
    struct dc_source_hold hold;
    struct dc_err hold_err; /* Why the push was stopped, if DISK got a writer. */
    struct dc_loop *loop;
    struct copy_display display;
    struct dc_fill_progress shown;
    bool interrupted;
    bool lookalike; /* DISK resembles another format, so restoring it needs --compression. */
};

/* --- Arguments --- */

static int parse_lock_options(const struct copy_settings *s, struct dc_object_lock *ret,
                              struct dc_err *err)
{
    const uint64_t most_s = UINT64_C(36500) * 86400; /* AWS limits retention to 100 years. */
    uint64_t for_s;

    if (!s->lock_for)
        return s->lock_mode ? dc_fail(err, DC_BAD_INPUT, 0, "--lock-mode needs --lock-for") : 0;
    if (is_push_to_registry(s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--lock-for is for s3://");
    if (!dc_duration_parse(s->lock_for, &for_s) || for_s == 0 || for_s > most_s)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--lock-for \"%.40s\": expected a duration such as 12h or 30d; "
                       "limit: 36500d",
                       s->lock_for);
    *ret = (struct dc_object_lock){dc_clock_wall_ms() / 1000 + (int64_t)for_s,
                                   s->lock_mode == 1, (int64_t)for_s};
    return 0;
}

/* Returns whether a push to `target` may write the object `name` in the same directory. */
static bool writes_object(const char *target, const char *name)
{
    const size_t len = dc_chain_volume_length(name);

    return strcmp(target, name) == 0 || (len > 0 && strncmp(target, name, len) == 0 &&
                                         strcmp(target + len, DC_CHAIN_ENDING) == 0);
}

static bool is_same_file(const char *one, const char *other)
{
    struct stat a, b;

    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

/*
 * Rejects a local target that would overwrite the source or lie inside it. Compares inodes,
 * since a directory may be mounted in several places.
 */
static int check_overlap(const struct dc_push_spec *spec, struct dc_err *err)
{
    DC_AUTO(dc_store_close) struct dc_store *store = NULL;
    dc_autofree char *source = realpath(spec->path, NULL);

    if (!source || dc_store_open(&(struct dc_store_access){.spec = &spec->to}, &store,
                                 &(struct dc_err){0}) != 0)
        return 0; /* The push itself will report this error. */
    const char *name = strrchr(source, '/') + 1;
    dc_autofree char *path = dc_xasprintf("%s%s", store->path, name);
    if (writes_object(store->name, name) && is_same_file(path, source))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the push would replace its own source, %s. Use another URL",
                       spec->path);
    for (char *slash; (slash = strrchr(path, '/')); *slash = '\0') {
        slash[1] = '\0';
        if (is_same_file(path, source))
            return dc_fail(
                err, DC_BAD_INPUT, 0,
                "URL is inside %s, so each backup would contain the earlier ones. Push to "
                "a path outside it",
                spec->path);
    }
    return 0;
}

static int parse_push_arguments(struct push_command *c, struct dc_push_spec *spec,
                                struct dc_err *err)
{
    if (!is_push_to_registry(c->s) && !dc_is_explicit_path(c->s->target) &&
        strncmp(c->s->target, COPY_S3_SCHEME, strlen(COPY_S3_SCHEME)) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "URL \"%.200s\": expected s3://BUCKET/KEY or docker://HOST/NAME:TAG, or "
                       "a path that begins with / or ./",
                       c->s->target);
    c->as_source = *c->s;
    c->as_source.source = c->s->target;
    if (parse_lock_options(c->s, &spec->lock, err) != 0 ||
        copy_source_parse(&c->as_source, &c->to, err) != 0 ||
        (dc_is_object_url(c->s->target) &&
         dc_object_url_check_destination(c->to.spec.url, false, err) != 0) ||
        choose_push_format(c->s, spec, &c->lookalike, err) != 0)
        return -1;
    if (c->s->verify && is_push_to_registry(c->s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--verify is for s3://");
    if (c->s->headers.n > 0 && is_push_to_registry(c->s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--header is for s3://");
    if (c->s->key && is_push_to_registry(c->s))
        return dc_fail(err, DC_BAD_INPUT, 0, "--key is for s3://");
    if (c->s->changes_since && !is_push_to_chain(c->s))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "--changes-since is for a URL like s3://BUCKET/FOLDER/NAME" DC_CHAIN_ENDING);
    if (access(c->s->source, R_OK) != 0)
        return dc_fail(err, DC_DEVICE, errno, "DISK %s", c->s->source);
    if (c->s->source_id && (!c->s->source_id[0] || !is_push_to_chain(c->s)))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--source-id needs a name, and a URL that ends in " DC_CHAIN_ENDING);
    if (is_push_to_chain(c->s) &&
        dc_standalone_identify_source(c->s->source, c->s->source_id, c->source_id, err) != 0)
        return -1;
    spec->to = c->to.spec;
    if (dc_is_explicit_path(c->s->target) && check_overlap(spec, err) != 0)
        return -1;
    return dc_check_missing_data(c->s->source, &c->s->accepted_losses, err);
}

/* --- Running the push --- */

static void on_stop(void *arg)
{
    struct push_command *c = arg;

    c->interrupted = true;
}

static bool is_stopped(void *arg)
{
    const struct push_command *c = arg;

    return c->interrupted;
}

static void on_progress(void *arg, const struct dc_push_progress *p)
{
    struct push_command *c = arg;

    if (!c->interrupted && dc_source_hold_renew(&c->hold, &c->hold_err) != 0)
        c->interrupted = true;
    if (p->listed_files > 0 && p->disk_size == 0) {
        copy_display_show_listing(&c->display, p->listed_files);
        return;
    }
    c->shown.state = DC_FILL_WRITING;
    c->shown.written = c->shown.pulled = p->disk;
    c->shown.image = c->shown.total = p->disk_size;
    if (p->checked > 0) {
        c->shown.state = DC_FILL_VERIFYING;
        c->shown.verified =
            (uint64_t)((double)p->disk_size * ((double)p->checked / (double)p->sent));
    }
    (void)snprintf(c->shown.waits, sizeof c->shown.waits, "%s", p->wait_reason);
    copy_display_update(&c->display, &c->shown);
}

/*
 * Only the first write to a clean page of a mapping sets a file's timestamps. Once the file
 * system is flushed, every later write does. Without that, the next push reads everything.
 */
static void capture_directory(const struct push_command *c, struct dc_push_spec *spec)
{
    dc_autoclose int dir = open(c->s->source, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int64_t now_s = dc_clock_wall_ms() / 1000;

    if (dir < 0 || !is_push_to_chain(c->s) ||
        (dc_fs_has_trait(dir, DC_FS_RELIABLE_CTIME) && syncfs(dir) != 0))
        return;
    spec->capture =
        (struct dc_capture){.time = now_s, .source = dc_capture_hash_id(c->source_id)};
}

static int run_push(struct push_command *c, struct dc_push_spec *spec,
                    struct dc_push_result *ret, struct dc_err *err)
{
    struct copy_stop *stop = NULL;
    int rc = -1;

    if (dc_source_hold_take(&c->hold, c->s->source, err) == 0 &&
        dc_loop_new(&c->loop, err) == 0 &&
        copy_start_signal_thread(c->loop, on_stop, c,
                                 c->s->key ? INTERRUPT_MESSAGE_ENCRYPTED : INTERRUPT_MESSAGE,
                                 &stop, err) == 0) {
        spec->loop = c->loop;
        capture_directory(c, spec);
        copy_display_open(&c->display, c->loop, (enum copy_progress)c->s->progress);
        rc = dc_push(&(struct dc_sandbox_options){.mode = (enum dc_sandboxing)c->s->sandboxing},
                     spec, ret, err);
        copy_display_close(&c->display, rc == 0);
    }
    if (rc != 0 && c->hold_err.kind != DC_OK)
        *err = c->hold_err;
    dc_source_hold_release(&c->hold);
    copy_end_signal_thread(stop);
    dc_loop_free(c->loop);
    return rc;
}

/* --- Reporting the result --- */

/*
 * Maps an error to an exit code. Unlike in a copy, the server is the target and the device is
 * the source.
 */
static enum copy_exit get_push_exit_code(const struct dc_err *err)
{
    enum copy_exit code = copy_exit_code_for_error(err, "raw");

    if (dc_err_problem(err) == DC_PROBLEM_AMBIGUOUS_DISK)
        return COPY_EXIT_USAGE;
    if (err->kind == DC_DEVICE || err->kind == DC_CHANGED ||
        dc_err_problem(err) == DC_PROBLEM_UNREADABLE)
        return COPY_EXIT_SOURCE;
    if (err->kind == DC_CORRUPT)
        return COPY_EXIT_IMAGE;
    return code == COPY_EXIT_SOURCE || code == COPY_EXIT_IMAGE ? COPY_EXIT_TARGET : code;
}

static void advise_on_error(const struct copy_settings *s, struct dc_err *err)
{
    if (dc_err_problem(err) != DC_PROBLEM_AMBIGUOUS_DISK)
        dc_err_advise(err, DC_FOR_LOCAL_COMMAND);
    else if (is_push_to_registry(s))
        dc_err_append(err, ". Use --format qcow2");
    else
        dc_err_append(err, ". Push it to a URL that ends in " DC_CHAIN_ENDING
                           ", which records that it is a raw disk");
}

static void print_read_summary(const struct dc_push_result *r)
{
    const struct dc_read_summary *s = &r->read;

    if (s->full_read_reason[0])
        copy_print_line(stdout, "  read      all %" PRIu64 " files: %s", s->files_read,
                        s->full_read_reason);
    else if (r->tree && r->unchanged + s->files_changed + s->files_recent > 0)
        copy_print_line(stdout,
                        "  read      %" PRIu64 " of %" PRIu64 " files: %" PRIu64
                        " new or changed, %" PRIu64 " with recent timestamps, %" PRIu64
                        " as neighbours or spot checks",
                        s->files_read, s->files_read + s->files_skipped, s->files_changed,
                        s->files_recent, s->files_read - s->files_changed - s->files_recent);
}

static void print_text(const struct copy_settings *s, const struct dc_push_spec *spec,
                       const struct dc_push_result *r)
{
    char size[DC_SIZE_TEXT], until[DC_RFC3339_SIZE];

    copy_print_line(stdout, "%s is complete, and %s", s->target,
                    s->verify                        ? "was read back and verified"
                    : dc_is_explicit_path(s->target) ? "flushed"
                                                     : "verified by the server");
    copy_print_line(stdout, "  file      %s%s, %s", dc_export_format_name(spec->format),
                    s->key ? ", encrypted" : "", dc_size_text(r->progress.sent, size));
    if (r->progress.resumed > 0)
        copy_print_line(stdout, "  resumed   %s were kept from an earlier run",
                        dc_size_text(r->progress.resumed, size));
    if (r->content.left_out[0])
        copy_print_line(stdout, "  left out  %s", r->content.left_out);
    if (r->unchanged > 0)
        copy_print_line(stdout, "  unchanged %s more are in earlier objects of the chain",
                        dc_size_text(r->unchanged, size));
    print_read_summary(r);
    copy_print_line(stdout, "  %s  %s", is_push_to_registry(s) ? "image   " : "checksum",
                    r->digest);
    if (r->version[0])
        copy_print_line(stdout, "  version   %s", r->version);
    dc_clock_rfc3339(spec->lock.until_s * 1000, false, until);
    if (spec->lock.until_s > 0)
        copy_print_line(stdout, "  locked    until %s, in the mode %s", until,
                        spec->lock.compliance ? "compliance" : "governance");
}

static json_t *read_summary_json(const struct dc_read_summary *s)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:o, s:b}", "files", (json_int_t)s->files_read,
                     "changed_files", (json_int_t)s->files_changed, "recent_files",
                     (json_int_t)s->files_recent, "skipped_files", (json_int_t)s->files_skipped,
                     "skipped_bytes", (json_int_t)s->bytes_skipped, "all_because",
                     copy_text_json(s->full_read_reason), "hidden_change",
                     s->found_hidden_change);
}

static json_t *result_json(const struct copy_settings *s, const struct dc_push_spec *spec,
                           const struct dc_push_result *r, double seconds,
                           const struct dc_err *err, enum copy_exit code)
{
    const struct dc_push_progress *p = &r->progress;
    char until[DC_RFC3339_SIZE] = "";

    if (spec->lock.until_s > 0 && code == COPY_EXIT_OK)
        dc_clock_rfc3339(spec->lock.until_s * 1000, false, until);
    return json_pack(
        "{s:s, s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:i, s:f, s:o, s:b, s:o, s:o, s:o, s:o, s:o}",
        "result", copy_exit_name(code), "source", s->source, "target", s->target, "format",
        dc_export_format_name(spec->format), "disk", (json_int_t)p->disk_size, "sent",
        (json_int_t)p->sent, "resumed", (json_int_t)p->resumed, "unchanged",
        (json_int_t)r->unchanged, "retries", (int)p->retries, "seconds", seconds, "digest",
        copy_text_json(r->digest), "verified", s->verify && code == COPY_EXIT_OK, "left_out",
        copy_text_json(r->content.left_out), "version", copy_text_json(r->version),
        "locked_until", copy_text_json(until), "read", read_summary_json(&r->read), "error",
        copy_error_json(err, code));
}

enum copy_exit copy_run_push(const struct copy_settings *s)
{
    struct push_command c = {.s = s};
    struct dc_push_result result = {0};
    struct dc_err err = {0};
    struct dc_push_spec spec = {.path = s->source,
                                .changes_since = s->changes_since,
                                .user = geteuid(),
                                .reads_everything = s->read_all,
                                .is_standalone = true,
                                .source_id = c.source_id,
                                .memory_bytes = s->memory,
                                .connections = (unsigned)s->connections,
                                .max_tries = MAX_TRIES,
                                .read_back =
                                    s->verify ? DC_READ_BACK_ALL : DC_READ_BACK_NOTHING,
                                .stopped = is_stopped,
                                .progress = on_progress,
                                .arg = &c};
    uint64_t begin = dc_clock_ns();
    enum copy_exit code = COPY_EXIT_USAGE;

    if (parse_push_arguments(&c, &spec, &err) == 0) {
        (void)run_push(&c, &spec, &result, &err);
        code = get_push_exit_code(&err);
    } else if (err.kind != DC_BAD_INPUT) {
        code = get_push_exit_code(&err);
    }
    double seconds = (double)(dc_clock_ns() - begin) / (double)DC_NS_PER_S;
    if (result.full_backup_reason[0] && err.kind != DC_EXISTS)
        copy_print_line(stderr,
                        "decant push: storing a full backup, because the chain in %s cannot be "
                        "continued: %s",
                        s->changes_since, result.full_backup_reason);
    if (result.read.found_hidden_change && code == COPY_EXIT_OK)
        copy_print_line(stderr,
                        "decant push: warning: a file has changed although its timestamps have "
                        "not. This backup is correct, but earlier ones may have old contents. "
                        "Add --read-all to the pushes of %s",
                        s->source);
    if (c.lookalike && code == COPY_EXIT_OK)
        copy_print_line(stderr,
                        "decant push: the disk's content looks like another format; to restore "
                        "it unchanged, use: decant copy --compression %s",
                        spec.format == DC_EXPORT_RAW ? "none"
                                                     : dc_export_format_name(spec.format));
    advise_on_error(s, &err);
    if (err.kind != DC_OK)
        copy_print_line(stderr, "decant push: %s", err.msg);
    copy_print_credentials_hint(&c.to, &err);
    if (s->output == COPY_OUTPUT_JSON && code != COPY_EXIT_USAGE) {
        if (!copy_print_json(result_json(s, &spec, &result, seconds, &err, code)) &&
            code == COPY_EXIT_OK)
            code = COPY_EXIT_INTERNAL;
    } else if (code == COPY_EXIT_OK) {
        print_text(s, &spec, &result);
        code = copy_flush_stdout() ? COPY_EXIT_OK : COPY_EXIT_INTERNAL;
    }
    copy_source_done(&c.to);
    return code;
}
