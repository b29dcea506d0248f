// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/files.c - decant backups files and extract: list and save the files of a
 * backed-up volume.
 *
 * With a usable table of files, they read only what they need (member_reader.h), and otherwise
 * the tar archive from start to end. Checksums can be verified only at the end, so an extracted
 * file keeps a temporary name until then.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/tar_entries.h"
#include "base/num.h"
#include "base/system/part_file.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "cli/protect/backups/extract_directory.h"
#include "cli/protect/backups/member_reader.h"
#include "cli/protect/backups/salvage.h"
#include "copy/report.h"

struct reading {
    struct backups_store store;
    struct dc_backup *backup;
    struct backups_manifests manifests;
    const json_t *volume;
    size_t lost_blocks; /* Number of damaged blocks that --salvage has skipped. */
    struct backups_members members;
    /* `decant backups files` has printed these entries from a table that then failed. */
    uint64_t already_printed;

    /* The remaining fields are used only by `decant backups extract`. */
    char wanted[PATH_MAX];
    int fd;
    struct archive_entry *header; /* A copy of the saved file's entry, or NULL. */
    struct backups_directory directory;
    /*
     * LINKED means that the requested file is a hard link, and `wanted` has been changed to its
     * target.
     */
    enum { NOT_SEEN, LINKED, SAVED } found;
};

/* --- Reading the tar archive --- */

static int choose_volume(struct reading *r, struct dc_err *err)
{
    const char *wanted = r->store.settings->volume;
    dc_autojson json_t *names = json_array();
    const json_t *volume;
    char text[256];
    size_t i;

    if (backups_choose(&r->store, &r->backup, err) != 0 ||
        backups_manifests_read(&r->store, r->backup, &r->manifests, err) != 0)
        return -1;
    json_array_foreach (r->manifests.volumes, i, volume) {
        if (!dc_json_text_is(json_object_get(volume, "import"), "spec.contentType", "archive"))
            continue;
        (void)json_array_append(names, json_object_get(volume, "name"));
        if (!wanted || dc_json_text_is(volume, "name", wanted))
            r->volume = volume;
    }
    if (json_array_size(names) == 0)
        return backups_fail(
            &r->store, USAGE, err,
            "%s has only disks, and no volume with files; read a disk with decant copy",
            r->backup->name);
    if (!r->volume || (!wanted && json_array_size(names) > 1))
        return backups_fail(&r->store, USAGE, err,
                            "set --volume to one of the volumes with files in %s: %s",
                            r->backup->name, backups_join_names(names, text, sizeof text));
    return 0;
}

/* Opens the store, chooses the volume, and looks for its table. */
static int begin_reading(const struct backups_settings *s, const char *command,
                         struct reading *r, struct dc_err *err)
{
    if (backups_open(s, command, &r->store, err) != 0 || choose_volume(r, err) != 0)
        return -1;
    return s->salvage ? 0
                      : backups_members_open(&r->store, r->backup, r->volume, &r->members, err);
}

static enum copy_exit end_reading(struct reading *r, const struct dc_err *err)
{
    archive_entry_free(r->header);
    backups_members_close(&r->members);
    backups_manifests_done(&r->manifests);
    return backups_end(&r->store, err);
}

static int fail_reading(struct dc_err *err)
{
    return err->kind == DC_CORRUPT
               ? dc_wrap(err, "the volume is damaged; --salvage reads what is intact")
               : -1;
}

/* Call `each` for every tar entry. `last` receives the path of the most recent entry. */
static int read_tar(struct reading *r, const struct unpack_input *input, backups_entry_fn *each,
                    char last[PATH_MAX], struct dc_err *err)
{
    DC_AUTO(dc_tar_entries_close) struct dc_tar_entries *tar = NULL;
    struct dc_tar_entry e = {.path = ""};

    if (dc_tar_entries_open(input, &tar, err) != 0)
        return -1;
    while (e.path && r->found != LINKED) {
        if (dc_tar_entries_next(tar, &e, err) != 0)
            return -1;
        if (e.path)
            (void)snprintf(last, PATH_MAX, "%s", e.path);
        if (e.path && each(r, tar, &e, err) != 0)
            return -1;
    }
    return 0;
}

static int salvage_entries(struct reading *r, backups_entry_fn *each, struct dc_err *err)
{
    DC_AUTO(backups_salvage_close) struct backups_salvage s = {0};
    const struct unpack_input input = {.next = backups_salvage_read, .arg = &s};
    enum backups_header header;
    char last[PATH_MAX] = ".";

    r->lost_blocks = 0;
    if (backups_salvage_open(&r->store, r->backup, dc_json_str(r->volume, "name"), &s, err) !=
        0)
        return -1;
    while (r->found != LINKED && backups_salvage_seek(&s, &header, err) == 0) {
        /*
         * Another header follows the end of the archive without any damage in between. So that
         * archive was a tar file inside the volume, not the volume itself.
         */
        if (header == BACKUPS_IN_SAME_RUN) {
            copy_print_line(stderr,
                            "decant backups %s: the entries after the damage, up to %s, belong "
                            "to a tar file inside the volume",
                            r->store.command, last);
            r->found = NOT_SEEN;
        } else if (s.lost > r->lost_blocks) {
            copy_print_line(stderr, "decant backups %s: %zu %s lost, in or after %s",
                            r->store.command, s.lost - r->lost_blocks,
                            s.lost - r->lost_blocks == 1 ? "block is" : "blocks are", last);
            r->lost_blocks = s.lost;
        }
        if (header == BACKUPS_NO_HEADER || r->found == SAVED)
            break;
        if (read_tar(r, &input, each, last, err) != 0 && err->kind != DC_CORRUPT)
            break;
        dc_err_clear(err);
    }
    return err->kind == DC_OK ? 0 : -1;
}

static int read_entries(struct reading *r, backups_entry_fn *each, struct dc_err *err)
{
    DC_AUTO(backups_volume_close) struct backups_volume v = {0};
    const struct unpack_input input = {.next = backups_volume_read, .arg = &v};
    char last[PATH_MAX];

    if (r->store.settings->salvage)
        return salvage_entries(r, each, err);
    if (backups_volume_open(&r->store, r->backup, r->volume, &v, err) == 0 &&
        backups_volume_unpack(&v, err) == 0 && read_tar(r, &input, each, last, err) == 0 &&
        (r->found == LINKED || backups_volume_read_rest(&v, err) == 0))
        return 0;
    return fail_reading(err);
}

/* Copy `path` to `ret` without a leading "./" or "/" and without trailing slashes. */
static const char *clean_path(const char *path, char ret[PATH_MAX])
{
    while (path[0] == '/' || strncmp(path, "./", 2) == 0)
        path++;
    size_t len = strnlen(path, PATH_MAX - 1);
    while (len > 0 && path[len - 1] == '/')
        len--;
    (void)snprintf(ret, PATH_MAX, "%.*s", (int)(len > 0 ? len : 1), len > 0 ? path : ".");
    return ret;
}

static const char *get_entry_type_name(const struct dc_tar_entry *e)
{
    if (e->hard_link)
        return "hardlink";
    return S_ISREG(e->mode)   ? "file"
           : S_ISDIR(e->mode) ? "directory"
           : S_ISLNK(e->mode) ? "symlink"
                              : "special";
}

/* --- decant backups files --- */

/* Return the path as a JSON string, escaped if it is not valid UTF-8. */
static json_t *path_to_json(const char *path)
{
    char escaped[4 * PATH_MAX];
    json_t *exact = json_string(path);

    return exact ? exact : json_string(dc_escape_unprintable(path, escaped, sizeof escaped));
}

static int print_entry(void *arg, struct dc_tar_entries *tar, const struct dc_tar_entry *e,
                       struct dc_err *err)
{
    const struct reading *r = arg;
    char path[PATH_MAX], first[PATH_MAX], time[DC_RFC3339_SIZE], mode[8];
    const char *target = e->hard_link ? clean_path(e->hard_link, first) : e->symlink;

    (void)tar;
    (void)clean_path(e->path, path);
    (void)snprintf(mode, sizeof mode, "%04o", e->mode & ALLPERMS);
    dc_clock_rfc3339(DC_MAX(DC_MIN(e->modified_s, INT64_MAX / 1000), 0) * 1000, false, time);
    if (r->store.settings->output == CLI_OUTPUT_JSON)
        return cli_print_json(
            json_pack("{so ss ss sI sI sI ss so?}", "path", path_to_json(path), "type",
                      get_entry_type_name(e), "mode", mode, "uid", (json_int_t)e->uid, "gid",
                      (json_int_t)e->gid, "size", (json_int_t)e->size, "modified", time,
                      "target", target ? path_to_json(target) : NULL),
            err);
    copy_print_line(stdout, "%-9s %s %5" PRId64 " %5" PRId64 " %12" PRId64 " %s %s%s%s",
                    get_entry_type_name(e), mode, e->uid, e->gid, e->size, time, path,
                    target ? " -> " : "", target ? target : "");
    return ferror(stdout) ? dc_fail(err, DC_INTERNAL, errno, "write to standard output") : 0;
}

static int print_table_entry(void *arg, struct dc_tar_entries *tar,
                             const struct dc_tar_entry *e, struct dc_err *err)
{
    struct reading *r = arg;

    r->already_printed++;
    return print_entry(r, tar, e, err);
}

static int print_tar_entry(void *arg, struct dc_tar_entries *tar, const struct dc_tar_entry *e,
                           struct dc_err *err)
{
    struct reading *r = arg;

    if (r->already_printed == 0)
        return print_entry(r, tar, e, err);
    r->already_printed--;
    return 0;
}

static int print_entries(struct reading *r, struct dc_err *err)
{
    const struct backups_visitor printer = {print_table_entry, r};

    if (r->members.table && backups_members_list(&r->members, printer, err) != 0)
        return -1;
    return r->members.table ? 0 : read_entries(r, print_tar_entry, err);
}

enum copy_exit backups_files(const struct backups_settings *s)
{
    struct reading r = {0};
    struct dc_err err = {0};

    if (begin_reading(s, "files", &r, &err) == 0)
        (void)print_entries(&r, &err);
    return end_reading(&r, &err);
}

/* --- decant backups extract --- */

static int save_entry(void *arg, struct dc_tar_entries *tar, const struct dc_tar_entry *e,
                      struct dc_err *err)
{
    struct reading *r = arg;
    char path[PATH_MAX];

    const char *below =
        backups_directory_relative_path(&r->directory, clean_path(e->path, path));
    if (!below)
        backups_directory_observe(&r->directory, path, e);
    if (r->found == SAVED || !below)
        return 0;
    if ((below[0] || S_ISDIR(e->mode)) && !r->directory.to)
        return backups_fail(&r->store, USAGE, err,
                            "%.300s is a directory. Set --to to the name of a new directory",
                            r->wanted);
    if (below[0] || S_ISDIR(e->mode))
        return r->store.settings->salvage
                   ? backups_fail(
                         &r->store, USAGE, err,
                         "%.300s is a directory, and --salvage extracts only single files",
                         r->wanted)
                   : backups_directory_add(&r->directory, tar, e, err);
    if (e->hard_link) {
        (void)clean_path(e->hard_link, r->wanted);
        r->found = LINKED;
        return 0;
    }
    if (e->symlink)
        return backups_fail(&r->store, USAGE, err,
                            "%.200s is a link to %.200s; specify the file itself", path,
                            e->symlink);
    if (!S_ISREG(e->mode))
        return backups_fail(&r->store, USAGE, err, "%.300s is not a regular file", path);
    /* --salvage may already have saved a false match from a nested tar file. */
    if (ftruncate(r->fd, 0) != 0)
        return dc_fail(err, DC_DEVICE, errno, "write the file");
    if (dc_tar_entries_save(tar, r->fd, err) != 0)
        return -1;
    r->found = SAVED;
    archive_entry_free(r->header);
    r->header = dc_xcheck(archive_entry_clone(e->header));
    return 0;
}

static int save_hard_link_target(void *arg, struct dc_tar_entries *tar,
                                 const struct dc_tar_entry *e, struct dc_err *err)
{
    struct reading *r = arg;

    return backups_directory_add_linked(&r->directory, tar, e, err);
}

/* Calls `each` for at least the entries at these paths, which are as in the table. */
static int read_paths(struct reading *r, const char **paths, size_t n,
                      enum dc_table_scope scope, backups_entry_fn *each, struct dc_err *err)
{
    const struct backups_visitor visitor = {each, r};

    if (r->members.table &&
        backups_members_read(&r->members, paths, n, scope, visitor, err) != 0)
        return fail_reading(err);
    return r->members.table ? 0 : read_entries(r, each, err);
}

/* The directories above `path` decide whether the result is private. */
static int observe_parents(struct reading *r, const char *path, struct dc_err *err)
{
    const struct backups_visitor visitor = {save_entry, r};

    for (size_t len = 0; path[len] && r->members.table && !r->directory.has_closed_parent;
         len += 1 + strcspn(path + len + 1, "/")) {
        dc_autofree char *parent = dc_xstrndup(path, len);

        if (backups_members_read_permissions(&r->members, parent, visitor, err) != 0)
            return fail_reading(err);
    }
    return 0;
}

static int save_wanted(struct reading *r, struct dc_err *err)
{
    dc_autofree char *copy = dc_xstrdup(strcmp(r->wanted, ".") == 0 ? "" : r->wanted);
    const char *path = copy; /* A hard link changes r->wanted. */

    if (r->directory.to && observe_parents(r, path, err) != 0)
        return -1;
    return read_paths(r, &path, 1, DC_TABLE_SUBTREE, save_entry, err);
}

/* Saves the files outside the directory to which it has hard links. */
static int save_hard_link_targets(struct reading *r, struct dc_err *err)
{
    /* Saving a target removes it from the original. */
    dc_autojson json_t *links = dc_xcheck(json_copy(r->directory.links));
    dc_autofree const char **paths = dc_xcalloc(json_object_size(links), sizeof *paths);
    size_t n = 0;

    for (void *i = json_object_iter(links); i; i = json_object_iter_next(links, i))
        paths[n++] = json_object_iter_key(i);
    return read_paths(r, paths, n, DC_TABLE_ONE_ENTRY, save_hard_link_target, err);
}

static int find_file(struct reading *r, struct dc_err *err)
{
    (void)clean_path(r->store.settings->file, r->wanted);
    if (save_wanted(r, err) != 0)
        return -1;
    if (r->directory.temporary_path)
        return json_object_size(r->directory.links) > 0 ? save_hard_link_targets(r, err) : 0;
    if (r->found == LINKED) {
        r->found = NOT_SEEN;
        if (save_wanted(r, err) != 0)
            return -1;
    }
    if (r->found == SAVED)
        return 0;
    if (r->lost_blocks > 0)
        return dc_fail(err, DC_CORRUPT, 0, "%.200s is not in the intact blocks", r->wanted);
    return backups_fail(&r->store, WRONG, err,
                        "volume %s of %s has no file %.200s; decant backups files shows all",
                        dc_json_str(r->volume, "name"), r->backup->name, r->wanted);
}

/* Saves the file or the directory, and gives it its final name. */
static int save_under_new_name(struct reading *r, struct dc_part_file *part, struct dc_err *err)
{
    r->fd = part->fd;
    if (find_file(r, err) != 0)
        return -1;
    if (r->directory.temporary_path)
        return backups_directory_finish(&r->directory, err);
    /* A read-only temporary file could not be committed. */
    if (dc_part_file_commit(part, false, err) != 0)
        return -1;
    backups_directory_set_file_metadata(&r->directory, part->fd, r->header);
    return 0;
}

static const char *describe_verification(const struct reading *r)
{
    if (r->store.settings->salvage)
        return "using only intact blocks";
    if (!r->members.table)
        return "and the whole volume is verified";
    if (strcmp(r->wanted, ".") == 0)
        return r->members.has_unverified_index
                   ? "and all files match the index; decant backups verify also checks the "
                     "checksum in the manifests"
                   : "and all files are verified";
    if (r->members.has_unverified_index)
        return "and matches the index; the checksum in the manifests needs the whole volume, "
               "and the rest of the volume was not checked";
    return "and verified; the rest of the volume was not checked";
}

static int extract_file(struct reading *r, struct dc_err *err)
{
    const struct backups_settings *s = r->store.settings;
    dc_autofree char *to = dc_xstrndup(s->to, strlen(s->to) - dc_ends_with(s->to, "/"));
    struct dc_part_file part = {0};
    struct stat st;

    if (lstat(s->to, &st) == 0)
        return dc_fail(err, DC_EXISTS, 0,
                       "%s exists, and is not replaced; choose another name for --to", s->to);
    if (dc_part_file_open(to, DC_PART_DISCARD, 0600, &part, err) != 0)
        return dc_wrap(err, "--to %s", s->to);
    backups_directory_init(&r->directory, r->wanted, s->to);
    const int rc = save_under_new_name(r, &part, err);
    if (rc == 0)
        backups_directory_report(&r->directory);
    dc_part_file_close(&part, false);
    backups_directory_done(&r->directory);
    if (rc != 0)
        return -1;
    if (s->output == CLI_OUTPUT_JSON)
        return cli_print_json(json_pack("{ss sO so}", "backup", r->backup->name, "volume",
                                        dc_json_at(r->volume, "name"), "target",
                                        path_to_json(s->to)),
                              err);
    copy_print_line(stdout, "%s is saved from %s, %s", s->to, r->backup->name,
                    describe_verification(r));
    return 0;
}

/*
 * Write the file to standard output. It goes through a temporary file, so that the reader of a
 * pipe gets only verified data.
 */
static int print_file(struct reading *r, struct dc_err *err)
{
    const char *tmp = getenv("TMPDIR"), *directory = tmp && tmp[0] ? tmp : "/var/tmp";
    dc_autofree char *path = dc_xasprintf("%s/decant-XXXXXX", directory);
    dc_autoclose int fd = mkostemp(path, O_CLOEXEC);
    char data[BUFSIZ];
    ssize_t n;

    if (fd < 0 || unlink(path) != 0)
        return dc_fail(err, DC_DEVICE, errno, "create a temporary file in %s", directory);
    r->fd = fd;
    backups_directory_init(&r->directory, r->wanted, NULL);
    if (find_file(r, err) != 0)
        return -1;
    while ((n = read(fd, data, sizeof data)) > 0) {
        if (fwrite(data, 1, (size_t)n, stdout) != (size_t)n)
            return dc_fail(err, DC_DEVICE, errno, "write to standard output");
        if (dc_loop_step(r->store.loop, 0, &(struct dc_err){0}) < 0 || r->store.interrupted)
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    return n == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "read the temporary file");
}

enum copy_exit backups_extract(const struct backups_settings *s)
{
    struct reading r = {0};
    struct dc_err err = {0};

    if (begin_reading(s, "extract", &r, &err) == 0)
        (void)(strcmp(s->to, "-") == 0 ? print_file : extract_file)(&r, &err);
    return end_reading(&r, &err);
}
