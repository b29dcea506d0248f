// SPDX-License-Identifier: Apache-2.0
/* node/state/journal.c - crash-safe records of attached volumes and fill progress. */
#include "node/state/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decant/log.h"

#define VERSION    3
#define VERSION_2  2 /* Still written for records without a source volume. */
#define VERSION_1  1 /* Has no "step" field. */
#define RECORD_MAX (16u << 10)
#define SUFFIX     ".json"
#define TMP        ".tmp" /* Suffix of the temporary files of dc_file_write(). */
#define NAME_SIZE  (DC_FILL_ID_MAX + sizeof DC_PROGRESS_SUFFIX)

#define DAY_S (24 * 60 * 60)

bool dc_fill_id_valid(const char *id)
{
    size_t len = strlen(id);

    return len >= 1 && len <= DC_FILL_ID_MAX && id[0] != '.' &&
           strspn(id, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") ==
               len;
}

int dc_journal_open(const char *dir, int *ret_lock, struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/lock", dir);

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "journal %s", dir);
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, DC_DEVICE, errno, "create the journal's directory %s", dir);
    dc_autoclose int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0)
        return dc_fail(err, DC_BUSY, 0, "another agent is using the journal in %s", dir);
    *ret_lock = dc_steal_fd(&fd);
    return 0;
}

/* Returns a file descriptor, or -1. */
static int open_dir(const char *dir, struct dc_err *err)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd >= 0 ? fd
                   : dc_fail(err, DC_DEVICE, errno, "open the journal's directory %s", dir);
}

static void format_record_name(const char *fill_id, char ret[NAME_SIZE])
{
    (void)snprintf(ret, NAME_SIZE, "%s" SUFFIX, fill_id);
}

static int remove_name(const char *dir, const char *name, struct dc_err *err)
{
    dc_autoclose int fd = open_dir(dir, err);

    if (fd < 0)
        return -1;
    if (unlinkat(fd, name, 0) != 0)
        return errno == ENOENT ? 0 : dc_fail(err, DC_DEVICE, errno, "remove %s/%s", dir, name);
    return dc_dir_sync(fd, err);
}

static const char *format_staging(enum dc_csi_staging staging)
{
    switch (staging) {
    case DC_CSI_STAGING_NO:
        return "no";
    case DC_CSI_STAGING_YES:
        return "yes";
    case DC_CSI_STAGING_UNKNOWN:
        break;
    }
    return "unknown";
}

static json_t *source_volume_json(const struct dc_journal_source *o)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "driver", o->driver, "volume",
                     o->volume_id, "staging", o->paths.staging, "target", o->paths.target,
                     "step", dc_csi_step_name(o->attach_progress.step), "stages",
                     format_staging(o->attach_progress.staging));
}

int dc_journal_save(const char *dir, const struct dc_journal_record *r, struct dc_err *err)
{
    json_t *source_volume =
        r->source_volume.driver[0] ? source_volume_json(&r->source_volume) : NULL;
    dc_autojson json_t *j =
        json_pack("{s:i, s:s, s:I, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:o*}", "version",
                  r->source_volume.driver[0] ? VERSION : VERSION_2, "fill", r->fill_id,
                  "generation", (json_int_t)r->generation, "claim", r->claim, "driver",
                  r->driver, "volume", r->volume_id, "staging", r->paths.staging, "target",
                  r->paths.target, "step", dc_csi_step_name(r->attach_progress.step), "stages",
                  format_staging(r->attach_progress.staging), "origin", source_volume);
    dc_autofree char *text = j ? dc_json_text(j) : NULL;
    char name[NAME_SIZE];

    if (!text || (r->source_volume.driver[0] && !source_volume))
        return dc_fail(err, DC_NO_MEMORY, 0, "journal of fill %s", r->fill_id);
    dc_autoclose int fd = open_dir(dir, err);
    if (fd < 0)
        return -1;
    format_record_name(r->fill_id, name);
    if (dc_file_write(fd, name, text, err) == 0)
        return 0;
    return dc_wrap(err, "record the pending attachment in %s", dir);
}

int dc_journal_step(const char *dir, const struct dc_journal_record *record,
                    enum dc_csi_step step, struct dc_err *err)
{
    const struct dc_field fields[] = {{"fill", record->fill_id}, {NULL, NULL}};
    struct dc_err own = {0};

    if (step < DC_CSI_UNPUBLISHING)
        return dc_journal_save(dir, record, err);
    if (dc_journal_save(dir, record, &own) != 0)
        dc_log_err(DC_LOG_WARN, "node",
                   "cannot record a detach step in the journal; continuing", &own, fields);
    return 0;
}

int dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err)
{
    char name[NAME_SIZE];

    format_record_name(fill_id, name);
    return remove_name(dir, name, err);
}

static bool read_text_member(const json_t *j, const char *key, char *ret, size_t size)
{
    const char *value = dc_json_str(j, key);

    if (!value || strlen(value) >= size)
        return false;
    memcpy(ret, value, strlen(value) + 1);
    return true;
}

/*
 * Parses the attach state. Version 1 records (`told` is false) have none, so assume that every
 * step happened.
 */
static bool parse_attach_state(const json_t *j, bool told, struct dc_csi_progress *ret)
{
    const char *step = dc_json_str(j, "step"), *stages = dc_json_str(j, "stages");

    *ret = (struct dc_csi_progress){DC_CSI_PUBLISHED, DC_CSI_STAGING_UNKNOWN};
    if (!told)
        return true;
    if (!step || !stages || !dc_csi_step_parse(step, &ret->step))
        return false;
    for (int s = DC_CSI_STAGING_UNKNOWN; s <= DC_CSI_STAGING_YES; s++) {
        if (strcmp(format_staging((enum dc_csi_staging)s), stages) != 0)
            continue;
        ret->staging = (enum dc_csi_staging)s;
        return true;
    }
    return false;
}

static bool parse_paths(const json_t *j, struct dc_csi_paths *ret)
{
    return read_text_member(j, "staging", ret->staging, sizeof ret->staging) &&
           read_text_member(j, "target", ret->target, sizeof ret->target);
}

static bool parse_source_volume(const json_t *j, struct dc_journal_source *ret)
{
    return read_text_member(j, "driver", ret->driver, sizeof ret->driver) &&
           read_text_member(j, "volume", ret->volume_id, sizeof ret->volume_id) &&
           parse_paths(j, &ret->paths) && parse_attach_state(j, true, &ret->attach_progress);
}

static int parse_record(const char *text, struct dc_journal_record *ret, struct dc_err *err)
{
    struct dc_journal_record r = {0};
    dc_autojson json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, err) != 0)
        return -1;
    long long version = dc_json_int(j, "version");
    if (version < VERSION_1 || version > VERSION)
        return dc_fail(err, DC_CORRUPT, 0, "version %lld, expected %d to %d", version,
                       VERSION_1, VERSION);
    const json_t *source_volume = json_object_get(j, "origin");
    r.generation = dc_json_int(j, "generation");
    if (!read_text_member(j, "fill", r.fill_id, sizeof r.fill_id) ||
        !read_text_member(j, "claim", r.claim, sizeof r.claim) ||
        !read_text_member(j, "driver", r.driver, sizeof r.driver) ||
        !read_text_member(j, "volume", r.volume_id, sizeof r.volume_id) ||
        !parse_paths(j, &r.paths) ||
        !parse_attach_state(j, version > VERSION_1, &r.attach_progress) ||
        (source_volume && !parse_source_volume(source_volume, &r.source_volume)))
        return dc_fail(err, DC_CORRUPT, 0, "a field is missing, unknown or too long");
    /* Reject invalid drivers and paths, for which detaching would fail forever. */
    if (!dc_csi_name_ok(r.driver) || !dc_csi_paths_ok(&r.paths) ||
        (source_volume &&
         (!dc_csi_name_ok(r.source_volume.driver) || !dc_csi_paths_ok(&r.source_volume.paths))))
        return dc_fail(err, DC_CORRUPT, 0, "its driver name or paths are invalid");
    *ret = r;
    return 0;
}

static int read_record(int dir, const char *name, struct dc_journal_record *ret,
                       struct dc_err *err)
{
    dc_autofree char *text = NULL;
    struct dc_journal_record r;
    char expected[NAME_SIZE];

    if (dc_file_read(dir, name, RECORD_MAX, &text, err) != 0 ||
        parse_record(text ? text : "", &r, err) != 0)
        return -1;
    format_record_name(r.fill_id, expected);
    if (strcmp(expected, name) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "it belongs to another fill, %s", r.fill_id);
    *ret = r;
    return 0;
}

struct record_loader {
    int dir;
    const char *path;
    void (*found)(void *arg, const struct dc_journal_record *record);
    void *arg;
};

/*
 * Logs an unreadable record instead of failing, so that the other volumes are still detached.
 */
static void report_bad_record(const struct record_loader *l, const char *name,
                              const struct dc_err *why)
{
    const struct dc_field fields[] = {{"journal", l->path}, {"record", name}, {NULL, NULL}};
    char aside[NAME_MAX + 1];

    if (why->kind != DC_CORRUPT) {
        dc_log_err(DC_LOG_ERROR, "node",
                   "cannot read an attachment record: its volume may still be attached", why,
                   fields);
        return;
    }
    /* If renaming fails, the next start reports the record again. */
    if ((size_t)snprintf(aside, sizeof aside, "%s.bad", name) < sizeof aside)
        (void)renameat(l->dir, name, l->dir, aside);
    dc_log_err(DC_LOG_ERROR, "node",
               "an attachment record is damaged and was renamed to .bad: its volume may still "
               "be attached",
               why, fields);
}

static int load_record_file(void *arg, const char *name, struct dc_err *err)
{
    const struct record_loader *l = arg;
    struct dc_journal_record record;
    struct dc_err own = {0};

    (void)err;
    if (!dc_ends_with(name, SUFFIX))
        return 0; /* This also skips half-written records, whose CSI call was never made. */
    if (read_record(l->dir, name, &record, &own) == 0)
        l->found(l->arg, &record);
    else
        report_bad_record(l, name, &own);
    return 0;
}

int dc_journal_load(const char *dir,
                    void (*found)(void *arg, const struct dc_journal_record *record), void *arg,
                    struct dc_err *err)
{
    dc_autoclose int fd = open_dir(dir, err);

    if (fd < 0)
        return -1;
    return dc_dir_each(fd, load_record_file, &(struct record_loader){fd, dir, found, arg}, err);
}

/* --- Fill progress --- */

char *dc_progress_path(const char *dir, const char *fill_id)
{
    return dc_asprintf("%s/%s" DC_PROGRESS_SUFFIX, dir, fill_id);
}

/* In removal order. The progress file is last, because the others refer to it. */
static const char *const progress_suffixes[] = {DC_UPLOAD_SUFFIX, DC_FILLED_SUFFIX,
                                                DC_NAMES_SUFFIX, DC_PROGRESS_SUFFIX};

int dc_progress_remove(const char *dir, const char *fill_id, struct dc_err *err)
{
    char name[NAME_SIZE];

    for (size_t i = 0; i < DC_LEN(progress_suffixes); i++) {
        (void)snprintf(name, sizeof name, "%s%s", fill_id, progress_suffixes[i]);
        if (remove_name(dir, name, err) != 0)
            return -1;
    }
    return 0;
}

void dc_progress_forget(const char *dir, const char *fill_id)
{
    const struct dc_field fields[] = {{"fill", fill_id}, {NULL, NULL}};
    struct dc_err err = {0};

    if (dc_progress_remove(dir, fill_id, &err) != 0)
        dc_log_err(DC_LOG_WARN, "node", "cannot remove a fill's checkpoint; continuing", &err,
                   fields);
}

struct stale_file_sweep {
    int dir;
    time_t oldest; /* Files modified before this time are removed. */
};

/*
 * Some files are written only when a fill begins, so they are as recent as any other file of
 * that fill. Its ID is the first `len` bytes of `name`.
 */
static bool has_recent_progress(const struct stale_file_sweep *s, const char *name, size_t len)
{
    char sibling[2 * NAME_MAX];
    struct stat st;

    for (size_t i = 0; i < DC_LEN(progress_suffixes); i++) {
        (void)snprintf(sibling, sizeof sibling, "%.*s%s", (int)len, name, progress_suffixes[i]);
        if (fstatat(s->dir, sibling, &st, AT_SYMLINK_NOFOLLOW) == 0 ? st.st_mtime >= s->oldest
                                                                    : errno != ENOENT)
            return true;
    }
    return false;
}

static bool is_stale(const struct stale_file_sweep *s, const char *name)
{
    if (name[0] == '.') /* No fill ID starts with a dot. */
        return false;
    if (dc_ends_with(name, TMP))
        return true;
    for (size_t i = 0; i < DC_LEN(progress_suffixes); i++) {
        if (dc_ends_with(name, progress_suffixes[i]))
            return !has_recent_progress(s, name, strlen(name) - strlen(progress_suffixes[i]));
    }
    return false;
}

static int remove_if_stale(void *arg, const char *name, struct dc_err *err)
{
    const struct dc_field fields[] = {{"file", name}, {NULL, NULL}};
    const struct stale_file_sweep *s = arg;
    struct dc_err own = {0};

    (void)err;
    if (!is_stale(s, name))
        return 0;
    if (unlinkat(s->dir, name, 0) == 0 || errno == ENOENT) {
        dc_log_fields(DC_LOG_INFO, "node", "removed an abandoned state file", fields);
        return 0;
    }
    (void)dc_fail(&own, DC_DEVICE, errno, "remove %s", name);
    dc_log_err(DC_LOG_WARN, "node", "cannot remove abandoned state files; continuing", &own,
               fields);
    return 0;
}

int dc_progress_sweep(const char *dir, struct dc_err *err)
{
    dc_autoclose int fd = open_dir(dir, err);

    if (fd < 0)
        return -1;
    struct stale_file_sweep s = {.dir = fd,
                                 .oldest = time(NULL) - (time_t)(DC_PROGRESS_DAYS * DAY_S)};
    return dc_dir_each(fd, remove_if_stale, &s, err);
}
