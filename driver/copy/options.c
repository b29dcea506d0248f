// SPDX-License-Identifier: Apache-2.0
/* copy/options.c - the options of decant copy, inspect and push: one table for each. */
#include "copy/options.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "copy/exit_codes.h"
#include "net/connection_tuner.h"
#include "sandbox/sandbox.h"

#define OPTION(...) DC_OPTION(struct copy_settings, __VA_ARGS__)

/* --- Options of several commands --- */

static const struct dc_opt ca_file_option[] = {
    OPTION(ca_file, STRING, "ca-file", "FILE",
           "PEM file with the certificate authorities to trust, instead of the system's."),
    {0},
};

static const struct dc_opt progress_option[] = {
    OPTION(progress, CHOICE, "progress", "auto|bar|json|none",
           "Progress on standard error: a bar, one JSON object per second, or nothing. auto "
           "shows a bar on a terminal. Default: auto."),
    {0},
};

static const struct dc_opt common_options[] = {
    OPTION(sandboxing, CHOICE, "confinement", DC_SANDBOXING_WORDS,
           "Parse images and server responses in a sandboxed process that can reach only the "
           "source and the target. auto uses what the kernel allows, and reports what is "
           "missing; required fails instead. Default: auto."),
    OPTION(output, CHOICE, "output", "text|json|yaml",
           "Format of the result on standard output. Default: text.", .letter = 'o'),
    {0},
};

/* --- decant push --- */

static const struct dc_opt push_options[] = {
    OPTION(file_format, CHOICE, "format", "auto|raw|qcow2|gzip|zstd|tar|tar.gz|tar.zst",
           "Format in which the disk is stored. raw stores the bytes of DISK unchanged, "
           "qcow2 omits zeros, and gzip and zstd compress it. tar is for a directory. auto "
           "selects by the file extension: .qcow2, .gz, .zst, .tar, .tar.gz or .tar.zst, "
           "zstd for .decant-chain, else raw. Container images have a qcow2 or raw disk; "
           "auto is qcow2. Default: auto."),
    OPTION(raw_disk, FLAG, "raw-disk", NULL,
           "DISK is a raw disk, even if it begins like an image, an archive or text. A "
           ".decant-chain records this, and qcow2 preserves it. Other formats refuse such a "
           "disk, because it would be misread on import."),
    OPTION(accepted_losses, LIST, "accept-loss", "NAMES",
           "Push a directory that would otherwise be refused. EmptyDirectory: it contains no "
           "files. MountedData: file systems are mounted below it, and their files are "
           "omitted."),
    OPTION(key, STRING, "key", "FILE",
           "Compress, and encrypt with the first identity in FILE, as age-keygen writes it. "
           "An interrupted push then starts over."),
    OPTION(changes_since, STRING, "changes-since", "FOLDER",
           "Store only the blocks that differ from an earlier push. URL must end in "
           ".decant-chain. FOLDER is the directory or prefix of the earlier push, next to "
           "that of URL."),
    OPTION(read_all, FLAG, "read-all", NULL,
           "With --changes-since, also read the files whose timestamps show no change."),
    OPTION(source_id, STRING, "source-id", "NAME",
           "Identifies the disk that is backed up. Pruning counts the backups of each source "
           "separately. Default: this host's name and the path of DISK."),
    OPTION(lock_for, STRING, "lock-for", "DURATION",
           "Lock the objects with S3 Object Lock, so that nobody can delete them for this "
           "time, such as 12h or 30d. The locks of earlier objects that a chain needs are "
           "extended."),
    OPTION(lock_mode, CHOICE, "lock-mode", "governance|compliance",
           "With --lock-for. A governance lock can be lifted with the permission "
           "s3:BypassGovernanceRetention, a compliance lock by nobody. Default: governance."),
    OPTION(connections, U64, "connections", "N",
           "Maximum number of connections to a bucket, 1 to 32. More than 4 are used only "
           "where they are faster. Default: 32.",
           .min = 1, .max = DC_TUNER_MAX_CONNECTIONS),
    OPTION(memory, SIZE, "memory", "SIZE",
           "Memory limit for buffering the parts of the upload. A part is 8Mi, or 1/5000 of "
           "a disk above 39Gi. If the limit is too low for two parts, or for one part per "
           "connection, DISK is read twice instead. Default: 64Mi.",
           .min = DC_MIB),
    OPTION(verify, FLAG, "verify", NULL,
           "Read the object back from the bucket, and compare its checksum. The credentials "
           "also have to allow reading."),
    OPTION(headers, LIST, "header", "LINE",
           "Header that the bucket requires, such as x-amz-server-side-encryption or "
           "x-amz-request-payer. May be repeated."),
    OPTION(user, STRING, "user", "NAME[:PASSWORD]",
           "Access key ID and secret key, or user of a container registry. Without "
           ":PASSWORD, it is read from the environment variable DECANT_PASSWORD, which other "
           "users of this computer cannot see."),
    {0},
};

static const struct dc_opt push_server_options[] = {
    OPTION(insecure, FLAG, "insecure", NULL,
           "Do not verify the server's certificate. Others on the network can then read the "
           "disk."),
    OPTION(plain_http, FLAG, "plain-http", NULL,
           "Write to a container registry without TLS. Others on the network can then read "
           "the password and the disk."),
    OPTION(platform, STRING, "platform", "ARCH",
           "Architecture of a disk in a container image, such as arm64. Default: that of "
           "this computer."),
    {0},
};

/* --- decant copy and decant inspect --- */

static const struct dc_opt content_options[] = {
    OPTION(checksum, STRING, "checksum", "ALG[:HEX]",
           "Compute the checksum of the source, before decompression, with md5, sha1, sha256 "
           "or sha512. With :HEX, fail if it differs. This uses up to one CPU. Default: no "
           "checksum."),
    OPTION(format, CHOICE, "format", "auto|raw|qcow2|vmdk|vdi|vhd|vhdx",
           "Format of the image after decompression. auto detects it, raw copies the bytes "
           "unchanged. With any other, images of another format are refused. Default: auto."),
    OPTION(compression, CHOICE, "compression", "auto|none|gzip|zstd",
           "Compression of a backup. With any value but auto, the decompressed data is "
           "copied unchanged, even if it looks like an image, an archive or compressed data. "
           "Default: auto, which follows the record of a backup chain."),
    OPTION(content, CHOICE, "content", "image|archive|files",
           "Content of SOURCE: a disk image; a zip or tar archive (optionally compressed), "
           "which is unpacked into the directory TARGET; or the files under a prefix in a "
           "bucket, in a model or in an OCI artifact, or one file on a web server. Sparse "
           "files of an archive with more than 400,000 data ranges are refused. Default: "
           "files for hf:// and for a bucket URL that ends with a slash, archive for a "
           "backup chain and a directory, else image."),
    OPTION(device_nodes, FLAG, "device-nodes", NULL,
           "Create the device nodes of an archive. Default: extract everything else, and "
           "fail with a list of them."),
    OPTION(layout, CHOICE, "layout", "plain|hub-cache",
           "For hf://: plain puts the files directly into TARGET. hub-cache arranges them so "
           "that TARGET can serve as HF_HUB_CACHE. Default: plain."),
    OPTION(owner, STRING, "owner", "UID[:GID]",
           "Numeric owner of the copied files and directories. Default: you, or for root the "
           "owners in an archive."),
    OPTION(file_mode, STRING, "file-mode", "MODE",
           "Permissions of the copied files, in octal. Default: as in an archive, else 0644, "
           "but private files in OCI layers stay private."),
    OPTION(directory_mode, STRING, "directory-mode", "MODE",
           "Permissions of the copied directories, in octal. The owner must have all "
           "permissions. Default: as in an archive, else 0755."),
    {0},
};

static const struct dc_opt inspect_options[] = {
    OPTION(lists_files, FLAG, "files", NULL,
           "SOURCE contains files, as with decant copy --content files. Not needed for "
           "hf://, and for a bucket URL that ends with a slash."),
    {0},
};

static const struct dc_opt filter_options[] = {
    OPTION(include, LIST, "include", "PATTERN",
           "Copy only the files whose path matches, such as '*.json' or onnx/. The wildcard "
           "* matches slashes too. A pattern that matches no file is an error. May be "
           "repeated. Default: all files."),
    OPTION(exclude, LIST, "exclude", "PATTERN",
           "Skip the files whose path matches, even if they are included. May be repeated."),
    {0},
};

static const struct dc_opt target_options[] = {
    OPTION(size, SIZE, "size", "SIZE",
           "Size of the target if it is a regular file, such as 20Gi. Larger images are "
           "refused. Default: the size of the image.",
           .min = 1),
    OPTION(preallocate, FLAG, "preallocate", NULL,
           "Allocate all space before writing if the target is a regular file. Default: the "
           "file is sparse."),
    OPTION(tail, CHOICE, "tail", "zero|keep",
           "What to do with the space of a block device past the end of the image: fill it "
           "with zeros, or keep its data. Default: zero."),
    OPTION(journal, STRING, "journal", "PATH",
           "File in which to record the progress. After a crash or an interruption, the same "
           "command resumes the copy, or starts over if the source has changed. The file is "
           "deleted when the copy is complete. With --content archive, SOURCE must be a "
           "backup: a chain, or one object with --compression. Default: none."),
    OPTION(verify, FLAG, "verify", NULL,
           "Read the target back after writing, and fail if it differs. The files of a "
           "backup are compared with its table of files."),
    OPTION(connections, U64, "connections", "N",
           "Maximum number of connections to the source, 1 to 32. More are opened only while "
           "they are faster, and one is kept as a standby. Default: 32.",
           .min = 1, .max = DC_TUNER_MAX_CONNECTIONS),
    OPTION(limit_rate, SIZE, "limit-rate", "SIZE",
           "Bandwidth limit for reading the source, in bytes per second, such as 10Mi; at "
           "least 1Ki. Default: no limit.",
           .min = DC_KIB),
    OPTION(memory, SIZE, "memory", "SIZE",
           "Memory limit for buffers, at least 1Mi. Up to half of it holds the parts of a "
           "download, so more is faster from a distant server. Default: 64Mi, and up to "
           "136Mi more for those parts, xz or zstd --long.",
           .min = DC_MIB),
    OPTION(engine, CHOICE, "engine", "auto|uring|threads",
           "How to write the target: with io_uring or with threads. auto uses io_uring if it "
           "is allowed. Default: auto."),
    {0},
};

static const struct dc_opt request_options[] = {
    OPTION(single_request, FLAG, "single-request", NULL,
           "Read the source with one plain GET request, without ranges, conditional headers "
           "or extra connections. For links that can be used only once."),
    OPTION(stall_timeout_s, U64, "stall-timeout", "SECONDS",
           "How long a server may send nothing before the request is retried or fails, 1 to "
           "3600. Default: 30, and up to 120 in retries if it has never answered; 600 with "
           "--single-request.",
           .min = 1, .max = 3600),
    OPTION(headers, LIST, "header", "LINE",
           "HTTP header to send to the source, as \"Name: value\". It is not sent to other "
           "hosts after a redirect. Other users of this computer can see it on the command "
           "line. May be repeated."),
    OPTION(user, STRING, "user", "NAME[:PASSWORD]",
           "User for HTTP basic authentication or for a container registry, or access key ID "
           "for s3://. Without :PASSWORD, the password is read from the environment variable "
           "DECANT_PASSWORD, which other users of this computer cannot see."),
    OPTION(key, STRING, "key", "FILE",
           "Decrypt SOURCE with one of the age identities in FILE, and reject it if it is "
           "not encrypted. --checksum then applies to the encrypted file or index."),
    {0},
};

static const struct dc_opt server_options[] = {
    OPTION(insecure, FLAG, "insecure", NULL,
           "Do not verify the server's certificate. Others on the network can then change "
           "the image; use --checksum ALG:HEX to detect that."),
    OPTION(deny, LIST, "deny-address", "CIDR",
           "Network from which sources must not be read, also after a redirect, such as "
           "10.0.0.0/8, fd00::/8 or a single address. 0.0.0.0/0 and ::/0 deny all. May be "
           "repeated."),
    OPTION(allow, LIST, "allow-address", "CIDR",
           "Exception to --deny-address. May be repeated."),
    OPTION(platform, STRING, "platform", "ARCH",
           "Image to use if a container image exists for several platforms, such as arm64 or "
           "linux/arm64. Default: the platform of this computer."),
    OPTION(disk, STRING, "disk", "NAME",
           "Disk to use if SOURCE has several: the path of a file in a tar, OVA or zip, or "
           "the name of a file below /disk/ in a container image or of a layer of an OCI "
           "artifact."),
    OPTION(plain_http, FLAG, "plain-http", NULL,
           "Read from a container registry without TLS. Others on the network can then read "
           "the password, and change the image. With --insecure, TLS is tried first."),
    {0},
};

/* --- Commands --- */

static const struct dc_manual_row exits[] = {
#define X(id, code, name, text) {#code, text},
    COPY_EXITS(X)
#undef X
        {NULL, NULL},
};

static const struct dc_manual_row environment[] = {
    {"DECANT_PASSWORD", "Password for --user NAME."},
    {"AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN",
     "Keys for s3://, unless --user is given. Default: those of the profile AWS_PROFILE in "
     "~/.aws/credentials, or from its credential_process or the AWS CLI. Without keys, only "
     "public objects can be read."},
    {"AWS_WEB_IDENTITY_TOKEN_FILE, AWS_ROLE_ARN, AWS_ROLE_SESSION_NAME",
     "Without keys: a token to exchange for the keys of that role, which are renewed during "
     "the run. The token service is AWS_ENDPOINT_URL_STS, else AWS_ENDPOINT_URL, else "
     "Amazon's."},
    {"GOOGLE_APPLICATION_CREDENTIALS",
     "File with the key of a service account or with gcloud's credentials, for gs://. Without "
     "it, only public objects can be read."},
    {"HF_TOKEN, HF_ENDPOINT",
     "Token for hf://, and the hub or mirror. Default: no token, and https://huggingface.co."},
    {"REGISTRY_AUTH_FILE, DOCKER_CONFIG",
     "Where podman and docker store their credentials, which are used for docker:// unless "
     "--user is given."},
    {"AWS_ENDPOINT_URL, AWS_REGION",
     "Server for s3://, such as https://minio.example.org, and its region. Default: those of "
     "the profile in ~/.aws/config, else Amazon S3 and the region that the server reports."},
    {"TMPDIR", "Directory for temporary data of qcow2 images that cannot be read by range, for "
               "example from a pipe: a few MiB, or up to 4 GiB if tables follow their data. "
               "Default: /var/tmp."},
    {"http_proxy, https_proxy, all_proxy, no_proxy",
     "Proxies, as for curl; upper-case names work too. A proxy resolves the names of sources "
     "itself. With --deny-address they are also resolved and checked here, but only the proxy "
     "can refuse the address that it finally connects to."},
    {NULL, NULL},
};

static const struct dc_manual_row examples[] = {
    {"decant copy https://example.org/disk.img /dev/vdb",
     "Write an image to a block device. The space after the image becomes zeros."},
    {"decant copy --journal vdb.journal https://example.org/disk.qcow2 /dev/vdb",
     "Write the disk in a qcow2 image. After a crash or Ctrl-C, the same command resumes the "
     "copy."},
    {"decant copy --checksum sha256 --output json --progress none disk.img /dev/vdb | jq "
     ".digest",
     "Print the SHA-256 checksum of the source, for use in a script."},
    {"decant copy --size 20Gi disk.img vm.img", "Write an image to a sparse file of 20 GiB."},
    {"zcat disk.img.gz | decant copy --verify - /dev/vdb",
     "Read from a pipe, and verify the data on the target."},
    {"decant copy --content archive https://example.org/rootfs.tar.gz /mnt",
     "Unpack an archive into an existing directory."},
    {"decant copy docker://example.org/disk:1 /dev/vdb",
     "Write the disk in a container image to a block device."},
    {"decant copy s3://images/disk.img /dev/vdb",
     "Write an object of the bucket \"images\" to a block device."},
    {"decant copy --exclude '*.bin' hf://example/model@v1 /mnt",
     "Copy a model into an existing directory. After an interruption, the same command resumes "
     "the copy."},
    {"decant push /dev/vdb s3://backups/vdb.qcow2",
     "Store a disk in the bucket \"backups\" as a qcow2 image. After an interruption, the same "
     "command sends only what is missing."},
    {"decant push disk.img docker://example.org/disk:1",
     "Store a disk in a container registry, for a containerDisk of KubeVirt."},
    {"decant copy blank:10Gi vm.img", "Create an empty sparse file."},
    {"decant inspect --output json https://example.org/disk.img",
     "Show the format and size of an image, and whether it can be copied."},
    {NULL, NULL},
};

static const struct dc_manual_section sections[] = {
    {"EXIT STATUS", exits},
    {"ENVIRONMENT", environment},
    {"EXAMPLES", examples},
    {NULL, NULL},
};

static const struct dc_positional_arg source_argument = {
    .name = "SOURCE",
    .help = "What to read: a file or block device (PATH or file:PATH), - for standard input, "
            "an http:// or https:// URL, an object in a bucket (s3://BUCKET/KEY or "
            "gs://BUCKET/OBJECT), a prefix (s3://BUCKET/PREFIX/), a model or data set "
            "(hf://OWNER/NAME[@REVISION], hf://datasets/OWNER/NAME), the disk in a container "
            "image (docker://HOST/NAME:TAG, or oci-archive:PATH for a tar file), an NBD "
            "export (nbd://HOST/EXPORT, nbds://HOST/EXPORT with TLS, or "
            "nbd+unix:///EXPORT?socket=PATH), or blank:SIZE for zeros."};

static const struct dc_positional_arg target_argument = {
    .name = "TARGET",
    .help = "What to overwrite: a block device that is not in use, or a regular file, which "
            "is written as TARGET.part and renamed once it is complete. For an archive or "
            "for files: a directory."};

static const struct dc_positional_arg disk_argument = {
    .name = "DISK",
    .help = "What to send: a block device, a file, or a directory. It must not change during "
            "the push."};

static const struct dc_positional_arg url_argument = {
    .name = "URL",
    .help = "Object (s3://BUCKET/KEY) or file (a path that begins with / or ./) to create or "
            "replace, or container image with the disk (docker://HOST/NAME:TAG), which "
            "KubeVirt boots as a containerDisk. It appears only when it is complete."};

static const struct command {
    const char *name, *summary;
    const struct dc_positional_arg *source, *target; /* `target` may be NULL. */
    const struct dc_opt *options[9];                 /* Tables, in the order of --help. */
} commands[COPY_COMMANDS] = {
    [COPY_COMMAND_COPY] =
        {"decant copy",
         "Copy a disk image to a device or file, unpack an archive, or copy files.",
         &source_argument,
         &target_argument,
         {content_options, filter_options, target_options, progress_option, request_options,
          ca_file_option, server_options, common_options}},
    [COPY_COMMAND_INSPECT] =
        {"decant inspect",
         "Show the format and size of an image, and whether it can be copied.",
         &source_argument,
         NULL,
         {inspect_options, filter_options, request_options, ca_file_option, server_options,
          common_options}},
    [COPY_COMMAND_PUSH] = {"decant push",
                           "Store a disk in a bucket, a directory or a container registry.",
                           &disk_argument,
                           &url_argument,
                           {push_options, ca_file_option, push_server_options, progress_option,
                            common_options}},
};

void copy_tables_init(struct copy_tables *t, struct copy_settings *s)
{
    *t = (struct copy_tables){0};
    *s = (struct copy_settings){0};
    for (size_t i = 0; i < COPY_COMMANDS; i++) {
        const struct command *c = &commands[i];

        for (size_t k = 0; k < DC_LEN(c->options) && c->options[k]; k++)
            dc_opts_append(t->opts[i], COPY_OPTS_MAX, c->options[k], s);
        t->words[i][0] = *c->source;
        t->words[i][0].value = &s->source;
        if (c->target) {
            t->words[i][1] = *c->target;
            t->words[i][1].value = &s->target;
        }
        t->commands[i] = (struct dc_program){.name = c->name,
                                             .summary = c->summary,
                                             .opts = t->opts[i],
                                             .positional_args = t->words[i],
                                             .seen = &s->seen};
    }
    t->tool = (struct dc_tool){.name = "decant",
                               .summary = "copies disk images to devices and files",
                               .commands = t->commands,
                               .sections = sections};
}

void copy_select_command(const struct copy_tables *t, struct copy_settings *s, size_t command)
{
    assert(command < COPY_COMMANDS);
    s->opts = t->commands[command].opts;
    s->accepts_files = command != COPY_COMMAND_PUSH;
}

bool copy_option_was_given(const struct copy_settings *s, const char *name)
{
    for (const struct dc_opt *o = s->opts; o && o->name; o++) {
        if (strcmp(o->name, name) == 0)
            return s->seen & 1ull << (o - s->opts);
    }
    return false;
}
