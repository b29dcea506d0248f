// SPDX-License-Identifier: Apache-2.0
/*
 * copy/option_checks.c - rejects options that conflict with each other, with SOURCE or with
 * TARGET.
 */
#include "copy/arguments.h"

#include "base/num.h"
#include "chain/names.h"
#include "files/file_options.h"
#include "location/source_kinds.h"

/* Properties of SOURCE and TARGET that determine which options apply. */
enum {
    WEB = 1 << 0,
    LOCAL = 1 << 1,
    STREAM = 1 << 2,
    BLANK = 1 << 3,
    DEVICE = 1 << 4,
    REGULAR = 1 << 5,
    ARCHIVE = 1 << 6,
    REGISTRY = 1 << 7,
    IMAGE_FILE = 1 << 8,
    NBD = 1 << 9,
    FILES = 1 << 10,
    IMAGE = 1 << 11,
    MANY_FILES = 1 << 12,
    UNINDEXED_ARCHIVE = 1 << 13, /* An archive that is not a backup chain. */
    NOT_IMAGE = LOCAL | STREAM | BLANK | WEB | NBD,
    NOT_REMOTE = LOCAL | STREAM | BLANK | IMAGE_FILE,
    NOT_HTTP = NOT_REMOTE | NBD,
    NOT_WEB = NOT_HTTP | REGISTRY,
    NOT_REGISTRY = NOT_HTTP | WEB,
    NOT_FILES = NOT_REGISTRY | REGISTRY,
};

static const struct {
    unsigned trait;
    bool source; /* True for a property of SOURCE, false for one of TARGET. */
    const char *is;
} traits[] = {
    {FILES | MANY_FILES, true, "is a tree of files"},
    {IMAGE, true, "is read as a disk image"},
    {ARCHIVE | UNINDEXED_ARCHIVE, false, "is a directory, for --content archive"},
    {REGISTRY, true, "is an image in a registry"},
    {IMAGE_FILE, true, "is a file"},
    {WEB, true, "is an HTTP URL"},
    {NBD, true, "is on an NBD server"},
    {LOCAL, true, "is a file"},
    {STREAM, true, "is a stream"},
    {BLANK, true, "has no data to read"},
    {DEVICE, false, "is a block device"},
    {REGULAR, false, "is a regular file"},
};

#define FOR_WEB      "is for http:// and https://"
#define FOR_REMOTE   "is for sources on a server"
#define FOR_HTTP     "is for http:// and https://, and for docker://"
#define FOR_REGISTRY "is for docker://"
#define FOR_IMAGES   "is for disk images"
#define FOR_REGULAR  "is for a regular file"
#define FOR_FILES    "is for --content files"
#define FOR_ARCHIVES "is for --content archive"

static const struct {
    const char *option;
    unsigned not_with;
    const char *because;
} rules[] = {
    {"header", NOT_WEB, FOR_WEB},
    {"user", NOT_HTTP, FOR_HTTP},
    {"ca-file", NOT_REMOTE, FOR_REMOTE},
    {"insecure", NOT_REMOTE, FOR_REMOTE},
    {"allow-address", NOT_REMOTE, FOR_REMOTE},
    {"deny-address", NOT_REMOTE, FOR_REMOTE},
    {"limit-rate", NOT_REMOTE, FOR_REMOTE},
    {"connections", NOT_WEB, FOR_WEB},
    {"single-request", NOT_WEB, FOR_WEB},
    {"single-request", MANY_FILES, "is for a single file"},
    {"stall-timeout", NOT_HTTP, FOR_HTTP},
    {"platform", NOT_IMAGE, "is for docker:// and oci-archive:"},
    {"disk", FILES | BLANK | ARCHIVE, "is for sources with several disks"},
    {"plain-http", NOT_REGISTRY, FOR_REGISTRY},
    {"key", FILES | BLANK | REGISTRY | IMAGE_FILE | NBD, "is for backups"},
    {"checksum", BLANK, "applies to the bytes that a source serves"},
    {"format", FILES | BLANK | ARCHIVE, FOR_IMAGES},
    {"compression", BLANK, "applies to the bytes that a source serves"},
    {"size", FILES | DEVICE | ARCHIVE, FOR_REGULAR},
    {"preallocate", FILES | DEVICE | ARCHIVE, FOR_REGULAR},
    {"tail", FILES | REGULAR | ARCHIVE, "is for a block device"},
    {"journal", STREAM, "needs a source that can be read again"},
    {"journal", UNINDEXED_ARCHIVE, FOR_IMAGES " and backup chains"},
    {"journal", FILES, "is not needed, as files are resumed without it"},
    {"checksum", MANY_FILES, "is for a single file"},
    {"compression", FILES, "is for backups"},
    {"header", MANY_FILES, "is for a single file"},
    {"verify", FILES, FOR_IMAGES " and archives"},
    {"engine", FILES | ARCHIVE, FOR_IMAGES},
    {"device-nodes", FILES | DEVICE | REGULAR, FOR_ARCHIVES},
    {"include", IMAGE, FOR_FILES " or archive"},
    {"exclude", IMAGE, FOR_FILES " or archive"},
    {"layout", NOT_FILES, FOR_FILES},
    {"owner", IMAGE, FOR_FILES " or archive"},
    {"file-mode", IMAGE, FOR_FILES " or archive"},
    {"directory-mode", IMAGE, FOR_FILES " or archive"},
};

static const struct {
    /* `option` requires `with` if `needed` is set, and otherwise conflicts with it. */
    const char *option, *with;
    bool needed;
    const char *because;
} pairs[] = {
    {"allow-address", "deny-address", true,
     "only defines exceptions to it; 0.0.0.0/0 denies IPv4"},
    {"insecure", "ca-file", false, "does not verify certificates"},
    {"plain-http", "ca-file", false, "does not use certificates"},
    {"single-request", "connections", false, "uses one connection"},
};

static unsigned classify_source(const struct dc_source_spec *spec)
{
    if (dc_source_has_trait(spec, DC_TRAIT_LAYERS))
        return dc_source_has_trait(spec, DC_TRAIT_WEB) ? REGISTRY : IMAGE_FILE;
    if (dc_source_has_trait(spec, DC_TRAIT_NETWORK))
        return dc_source_has_trait(spec, DC_TRAIT_WEB) ? WEB : NBD;
    if (dc_source_has_trait(spec, DC_TRAIT_PIPE))
        return STREAM;
    return dc_source_has_trait(spec, DC_TRAIT_ZEROS) ? BLANK : LOCAL;
}

static unsigned classify_arguments(const struct copy_settings *s,
                                   const struct copy_source *source,
                                   const struct copy_target *target)
{
    static const unsigned of_target[] = {[DC_TARGET_DEVICE] = DEVICE,
                                         [DC_TARGET_FILE] = REGULAR,
                                         [DC_TARGET_DIRECTORY] = ARCHIVE};

    if (dc_source_has_trait(&source->spec, DC_TRAIT_TREE))
        return source->spec.url && dc_files_is_single(source->spec.url) ? FILES
                                                                        : FILES | MANY_FILES;
    const unsigned is = classify_source(&source->spec) | (target ? of_target[target->kind] : 0);
    if (!(is & ARCHIVE))
        return is | IMAGE;
    const bool is_backup = s->compression == COPY_COMPRESSION_GZIP ||
                           s->compression == COPY_COMPRESSION_ZSTD ||
                           (source->spec.url && dc_chain_is_index(source->spec.url));
    return is_backup ? is : is | UNINDEXED_ARCHIVE;
}

/*
 * Reports that rule i is violated. `clash` holds the properties that conflict with the option.
 */
static int report_option_conflict(const struct copy_settings *s,
                                  const struct copy_source *source, size_t i, unsigned clash,
                                  struct dc_err *err)
{
    size_t t = 0;

    while (!(traits[t].trait & clash))
        t++;
    return dc_fail(err, DC_BAD_INPUT, 0, "--%s %s, and %s %s %s", rules[i].option,
                   rules[i].because, traits[t].source ? "SOURCE" : "TARGET",
                   traits[t].source ? source->name : s->target, traits[t].is);
}

int copy_check_options(const struct copy_settings *s, const struct copy_source *source,
                       const struct copy_target *target, struct dc_err *err)
{
    unsigned is = classify_arguments(s, source, target);

    for (size_t i = 0; i < DC_LEN(rules); i++) {
        unsigned clash = rules[i].not_with & is;

        if (clash && copy_option_was_given(s, rules[i].option))
            return report_option_conflict(s, source, i, clash, err);
    }
    for (size_t i = 0; i < DC_LEN(pairs); i++) {
        if (copy_option_was_given(s, pairs[i].option) &&
            copy_option_was_given(s, pairs[i].with) != pairs[i].needed)
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s %s --%s: it %s", pairs[i].option,
                           pairs[i].needed ? "needs" : "cannot be combined with", pairs[i].with,
                           pairs[i].because);
    }
    bool archive = target && target->kind == DC_TARGET_DIRECTORY;
    if (archive && dc_source_has_trait(&source->spec, DC_TRAIT_ZEROS | DC_TRAIT_LAYERS))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--content archive needs an archive, and SOURCE %s is not one",
                       source->name);
    return 0;
}

const char *copy_rules_option(size_t i)
{
    if (i < DC_LEN(rules))
        return rules[i].option;
    i -= DC_LEN(rules);
    return i < 2 * DC_LEN(pairs) ? (i % 2 ? pairs[i / 2].with : pairs[i / 2].option) : NULL;
}
