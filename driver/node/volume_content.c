// SPDX-License-Identifier: Apache-2.0
/* node/volume_content.c - see volume_content.h. */
#include "node/volume_content.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STAT_FORMAT "%" PRIu32 " %" PRIu32 " %" PRIu32 " %" PRId64 " %" PRIu32

static Decant__V1alpha1__FileStat *make_stat(const struct dc_file_stat *s)
{
    Decant__V1alpha1__FileStat *made = malloc(sizeof *made);

    if (!made)
        return NULL;
    decant__v1alpha1__file_stat__init(made);
    made->uid = s->uid;
    made->gid = s->gid;
    made->mode = s->mode;
    made->mtime = s->mtime_s;
    made->mtime_nanoseconds = s->mtime_ns;
    return made;
}

static bool add_disk_file(Decant__V1alpha1__VolumeContent *to,
                          const struct dc_volume_content *content)
{
    to->disk_file = malloc(sizeof *to->disk_file);
    if (!to->disk_file)
        return false;
    decant__v1alpha1__disk_file__init(to->disk_file);
    to->disk_file->file = make_stat(&content->file);
    to->disk_file->directory = make_stat(&content->directory);
    return to->disk_file->file && to->disk_file->directory;
}

Decant__V1alpha1__VolumeContent *dc_content_message(const struct dc_volume_content *content)
{
    Decant__V1alpha1__VolumeContent *made = malloc(sizeof *made);

    if (!made)
        return NULL;
    decant__v1alpha1__volume_content__init(made);
    made->left_out = strdup(content->left_out);
    if (made->left_out && (!content->has_disk_file || add_disk_file(made, content)))
        return made;
    decant__v1alpha1__volume_content__free_unpacked(made, NULL);
    return NULL;
}

void dc_disk_file_text(const struct dc_volume_content *content, char ret[DC_DISK_FILE_TEXT])
{
    const struct dc_file_stat *f = &content->file, *d = &content->directory;

    ret[0] = '\0';
    if (content->has_disk_file)
        (void)snprintf(ret, DC_DISK_FILE_TEXT, STAT_FORMAT " " STAT_FORMAT, f->uid, f->gid,
                       f->mode, f->mtime_s, f->mtime_ns, d->uid, d->gid, d->mode, d->mtime_s,
                       d->mtime_ns);
}

static bool parse_stat(const char **at, struct dc_file_stat *ret)
{
    long long n[5];

    for (size_t i = 0; i < 5; i++) {
        char *end;

        n[i] = strtoll(*at, &end, 10);
        if (end == *at)
            return false;
        *at = end;
    }
    *ret = (struct dc_file_stat){.uid = (uint32_t)n[0],
                                 .gid = (uint32_t)n[1],
                                 .mode = (uint32_t)n[2],
                                 .mtime_s = n[3],
                                 .mtime_ns = (uint32_t)n[4]};
    return true;
}

void dc_disk_file_parse(const char *text, struct dc_volume_content *ret)
{
    ret->has_disk_file = parse_stat(&text, &ret->file) && parse_stat(&text, &ret->directory);
}
