// SPDX-License-Identifier: Apache-2.0
/* copy/push_options.c - the table of decant push. */
#include "copy/push_options.h"

#include <assert.h>

#include "base/num.h"
#include "copy/shared_options.h"

static struct dc_opt *opts_file(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "format",
        .kind = DC_OPT_CHOICE,
        .value = &s->file_format,
        .arg = "auto|raw|qcow2|gzip|zstd|tar|tar.gz|tar.zst",
        .help = "Format in which the disk is stored. raw stores the bytes of DISK unchanged, "
                "qcow2 leaves out "
                "what is zero, gzip and zstd are compressed; tar is for a directory of files. "
                "auto chooses by the end of the name: .qcow2, .gz, .zst, .tar, .tar.gz or "
                ".tar.zst, zstd for .decant-chain, else raw. Container images have a qcow2 or "
                "raw disk; auto is qcow2. "
                "Default: auto."};
    *o++ = (struct dc_opt){
        .name = "raw-disk",
        .kind = DC_OPT_FLAG,
        .value = &s->raw_disk,
        .help = "DISK is a raw disk, even if it begins like an image, an archive or text. "
                "Without this, what would not come back as it is meant is refused."};
    *o++ = (struct dc_opt){
        .name = "changes-since",
        .kind = DC_OPT_STRING,
        .value = &s->changes_since,
        .arg = "FOLDER",
        .help =
            "Store only the blocks that differ from an earlier push. URL has to end in "
            ".decant-chain, and FOLDER is beside its folder, with a chain of the same name."};
    *o++ = (struct dc_opt){
        .name = "connections",
        .kind = DC_OPT_U64,
        .value = &s->connections,
        .arg = "N",
        .min = 1,
        .max = CLI_CONNECTIONS_MAX,
        .help = "Maximum number of connections to a bucket, 1 to 32. Default: 4."};
    *o++ = (struct dc_opt){
        .name = "memory",
        .kind = DC_OPT_SIZE,
        .value = &s->memory,
        .arg = "SIZE",
        .min = DC_MIB,
        .help =
            "Memory limit for parts that are being sent. A part has 8Mi, and of disks above "
            "78Gi 1/10000 of their size; one is always kept. Default: 64Mi."};
    *o++ = (struct dc_opt){.name = "verify",
                           .kind = DC_OPT_FLAG,
                           .value = &s->verify,
                           .help = "Read the object back from the bucket, and compare its "
                                   "checksum. The credentials also have to allow reading."};
    return o;
}

static struct dc_opt *opts_server(struct dc_opt *o, struct cli_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "user",
        .kind = DC_OPT_STRING,
        .value = &s->user,
        .arg = "NAME[:PASSWORD]",
        .help = "Access key ID and secret key, or user of a container registry. Without "
                ":PASSWORD, it is read from the environment "
                "variable DECANT_PASSWORD, which other users of this machine cannot see."};
    o = cli_opt_ca_file(o, s);
    *o++ = (struct dc_opt){.name = "insecure",
                           .kind = DC_OPT_FLAG,
                           .value = &s->insecure,
                           .help = "Do not verify the server's certificate. Others on the "
                                   "network can then read the disk."};
    *o++ = (struct dc_opt){.name = "plain-http",
                           .kind = DC_OPT_FLAG,
                           .value = &s->plain_http,
                           .help = "Write to a container registry without TLS. Others on the "
                                   "network can then read the password and the disk."};
    *o++ = (struct dc_opt){.name = "platform",
                           .kind = DC_OPT_STRING,
                           .value = &s->platform,
                           .arg = "ARCH",
                           .help = "Machines that a disk in a container image is for, such as "
                                   "arm64. Default: those like this one."};
    return o;
}

void cli_push_table_init(struct cli_tables *t, struct cli_settings *s)
{
    struct dc_opt *o = opts_server(opts_file(t->opts[CLI_PUSH], s), s);

    o = cli_opt_output(cli_opt_progress(o, s), s);
    *o = (struct dc_opt){0};
    assert(o < &t->opts[CLI_PUSH][CLI_OPTS_MAX]);
    t->words[CLI_PUSH][0] = (struct dc_word){
        .name = "DISK",
        .value = &s->source,
        .help = "What to send: a block device, a file, or a directory. Nobody may write it "
                "meanwhile."};
    t->words[CLI_PUSH][1] = (struct dc_word){
        .name = "URL",
        .value = &s->target,
        .help = "Object to create or replace (s3://BUCKET/KEY), or container image "
                "with the disk (docker://HOST/NAME:TAG), which KubeVirt boots as "
                "a containerDisk. It appears once all of it is there and "
                "verified by the server."};
    t->commands[CLI_PUSH] =
        (struct dc_program){.name = "decant push",
                            .summary = "Store a disk in a bucket or a container registry.",
                            .opts = t->opts[CLI_PUSH],
                            .words = t->words[CLI_PUSH],
                            .seen = &s->seen};
}
