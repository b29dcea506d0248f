// SPDX-License-Identifier: Apache-2.0
/* node/volume_content.h - the record of a volume, between the agent's structs and its messages. */
#pragma once
#include "base/volume_content.h"
#include "proto/decant.pb-c.h"

/* For a FillStatus, and freed with it. NULL: out of memory. */
Decant__V1alpha1__VolumeContent *dc_content_message(const struct dc_volume_content *content);

/* "uid gid mode seconds nanoseconds" of disk.img and its directory, for fills.log; "": no such file. */
#define DC_DISK_FILE_TEXT 128
void dc_disk_file_text(const struct dc_volume_content *content, char ret[DC_DISK_FILE_TEXT]);
/* Sets has_disk_file, file and directory if the text is such. */
void dc_disk_file_parse(const char *text, struct dc_volume_content *ret);
