// SPDX-License-Identifier: Apache-2.0
/* fill/archive_disk.h - a source that is a tar, OVA or zip: its disk is read as if it were served alone. */
#pragma once
#include "fill/pipeline.h"

/* Size of the image file: of the disk in an archive, or of the source if it is not compressed. 0: not known. */
uint64_t pipeline_file_bytes(const struct pipeline *p);

/* Whether to take a disk out of this layer. Only once: archives in archives are refused. */
bool archive_has_disk(const struct pipeline *p, const char *format);
/* Start to look for the disk. p->top becomes a stage that delivers it. */
int archive_begin(struct pipeline *p, const char *format, struct dc_err *err);
bool archive_is_searched(const struct pipeline *p);
/* Continue; call it again after WAIT. SPAN: p->peek has the first bytes of the disk, or no disk is being looked for. */
enum dc_pull archive_find_disk(struct pipeline *p, struct dc_err *err);
/* The method of a zip that the next decoder has to undo; NULL: the first bytes tell. */
const char *archive_find_codec(const struct pipeline *p);
/* Put the stage on top that compares the archive's checksum of the disk, if there is one and it is of these bytes. */
int archive_add_sum(struct pipeline *p, struct dc_err *err);
/*
 * After the head. That stage needs all bytes in order: either the disk is read only so, or it is read once more, here,
 * before anything is written. Call it again after WAIT.
 */
enum dc_pull archive_compare_sum(struct pipeline *p, struct dc_err *err);
/* For another connection: read a disk that was found before. disk NULL: the source is no archive. served: size of the
 * archive if it can be read by range, else 0. */
int archive_enter_disk(struct pipeline *p, struct dc_wrapped *disk, uint64_t served,
                       struct dc_err *err);
