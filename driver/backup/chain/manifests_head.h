// SPDX-License-Identifier: Apache-2.0
/*
 * chain/manifests_head.h - the comments with which the manifests of a backup begin. Pure.
 *
 *     # This backup is partial. It lacks these volumes: data, logs     first, if it lacks a claim
 *     # comments for whoever finds the backup
 *     # Not in this backup: OBJECT: WHY           for each
 *     # Checksum of what follows: sha256:HEX      of all bytes behind this line; version 0.1.0 wrote none
 *     ---
 *     documents
 */
#pragma once
#include "decant/err.h"

#define DC_MANIFESTS_PARTIAL   "# This backup is partial. It lacks these volumes: "
#define DC_MANIFESTS_CHECKSUM  "# Checksum of what follows: sha256:"
#define DC_MANIFESTS_SEPARATOR "---\n"

/* An indication of backups: volumes in use were captured one after the other. */
#define DC_INDICATION_SEPARATE "SeparateSnapshots"
#define DC_SEPARATE_TEXT                                                                   \
    "its volumes were captured at different moments while in use, and may not match each " \
    "other"

/* *ret: behind the comments. DC_CORRUPT: the text is not what was stored; the message quotes nothing of it. */
int dc_manifests_check_head(const char *text, const char **ret, struct dc_err *err);
