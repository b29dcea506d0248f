// SPDX-License-Identifier: Apache-2.0
/* cli/options.h - what can be asked of a cluster: tables for parsing, --help and the manual. */
#pragma once
#include "base/opts.h"

enum ctl_output { CTL_OUTPUT_TEXT, CTL_OUTPUT_JSON }; /* in the order of the option's words */

/* Strings are borrowed from argv. */
struct ctl_settings {
    const char *kubeconfig, *context, *ns; /* NULL: not given                    */
    const char *volumes_ns;                /* doctor                             */
    const char *claim;                     /* status, NULL: all; upload          */
    bool everywhere, watch;                /* status, images, snapshots          */
    uint64_t patience_s;                   /* doctor, upload                     */
    unsigned output;                       /* enum ctl_output                    */
    const char *object; /* snapshot: what to take; restore: the snapshot    */
    const char *name;   /* of the object that these create; NULL: chosen    */
    const char *target; /* restore; NULL: what the snapshot was taken of    */
    bool stop;          /* restore: the target, if it runs                  */
    /* upload; download: file, url to progress, format */
    const char *file, *storage_class, *checksum, *url, *gateway_ns, *ca_file;
    uint64_t size; /* bytes; 0: not given */
    bool forward, insecure, device_nodes;
    unsigned format;                                      /* enum ctl_format */
    unsigned volume_mode, access_mode, content, progress; /* progress: enum copy_progress */
};

/* In the order of the options' words. */
/* In the order of the option's words. */
enum ctl_format {
    CTL_FORMAT_RAW,
    CTL_FORMAT_QCOW2,
    CTL_FORMAT_GZIP,
    CTL_FORMAT_ZSTD,
    CTL_FORMAT_TAR,
    CTL_FORMAT_TAR_GZ,
    CTL_FORMAT_TAR_ZST,
    CTL_FORMAT_MANIFESTS,
};
enum ctl_mode { CTL_MODE_AUTO, CTL_MODE_BLOCK, CTL_MODE_FILESYSTEM };
enum ctl_content { CTL_CONTENT_IMAGE, CTL_CONTENT_ARCHIVE };

#define CTL_OPTS_MAX  24
#define CTL_WORDS_MAX 2
enum {
    CTL_STATUS,
    CTL_IMAGES,
    CTL_SNAPSHOT,
    CTL_SNAPSHOTS,
    CTL_RESTORE,
    CTL_DOCTOR,
    CTL_UPLOAD,
    CTL_DOWNLOAD,
    CTL_COMMANDS
};

/* The tables, which point at one another and at the settings: they stay where they are. */
struct ctl_tables {
    struct dc_opt opts[CTL_COMMANDS][CTL_OPTS_MAX];
    struct dc_word words[CTL_WORDS_MAX], upload_words[CTL_WORDS_MAX],
        download_words[CTL_WORDS_MAX];
    struct dc_word snapshot_words[CTL_WORDS_MAX], restore_words[CTL_WORDS_MAX];
    struct dc_program commands[CTL_COMMANDS];
};
void ctl_tables_init(struct ctl_tables *t, struct ctl_settings *s);

/* What the manual says of these commands beside their options: static, ended by a NULL. */
const struct dc_manual_section *ctl_sections(void);
