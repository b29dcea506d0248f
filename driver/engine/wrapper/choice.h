// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/choice.h - finds the disk among the files of an archive: the one that the user named, or the only one
 * with a suffix such as .img or .qcow2. Pure.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"

struct wrapper_choice {
    const char *wanted; /* borrowed; NULL, "": the only disk */
    bool any_file;      /* it is taken even if it is named like a piece of a disk */
    size_t files, disks;
    bool image;      /* it holds a container image, in the layout of OCI   */
    bool manifest;   /* there are checksums of the files: an OVA's .mf     */
    char names[160]; /* for errors: of the disks, or of all files while there is no disk */
    size_t n_names, omitted; /* bytes; names that had no room                       */
};

bool choice_is_manifest(const char *path);
/* *ret: this file is the disk, unless another one follows. DC_UNSUPPORTED: many files and no disk among them, or a disk in pieces. */
int choice_add(struct wrapper_choice *c, const char *path, bool *ret, struct dc_err *err);
/* Fails unless there is exactly one disk. Call it after the last file, or after the second disk. what: "tar", "zip". */
int choice_check(const struct wrapper_choice *c, const char *what, struct dc_err *err);
