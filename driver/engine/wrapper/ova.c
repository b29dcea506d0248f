// SPDX-License-Identifier: Apache-2.0
/* wrapper/ova.c - reads an OVA's descriptor and manifest while the archive is scanned. */
#include "wrapper/ova.h"
#include "base/num.h"
#include "base/text/normalize_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define MANIFEST_MAX   (64 * DC_KIB) /* A manifest has only one line per file. */
#define DESCRIPTOR_MAX (2 * DC_MIB)  /* A descriptor may contain licences in many languages. */

static const char *get_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

static bool has_extension(const char *path, const char *ending)
{
    const char *dot = strrchr(path, '.');

    return dot && strcasecmp(dot, ending) == 0;
}

bool ova_is_manifest(const char *path)
{
    return has_extension(path, ".mf");
}

int ova_begin_metadata_file(struct ova *o, const struct dc_archive_member *file,
                            struct dc_err *err)
{
    const bool describes = has_extension(file->name, ".ovf") && !o->descriptor.root;

    o->has_descriptor |= describes;
    o->reads_manifest = ova_is_manifest(file->name) && !o->manifest;
    if (!(describes || o->reads_manifest) || file->zipped ||
        file->sparse.kind != DC_TAR_DENSE ||
        file->stored > (describes ? DESCRIPTOR_MAX : MANIFEST_MAX))
        return 0;
    o->size = (size_t)file->stored;
    o->have = 0;
    o->bytes = malloc(o->size + 1);
    return o->bytes ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "%.100s of an archive", file->name);
}

/* --- The descriptor --- */

/* Returns the file name for a reference ID, or "" for an empty disk without a file. */
static const char *find_file(const struct dc_xml_element *envelope, const char *id)
{
    dc_xml_foreach (dc_xml_child(envelope, "References"), "File", file)
        if (id[0] && strcmp(dc_xml_text(file, "@id"), id) == 0)
            return get_base_name(dc_xml_text(file, "@href"));
    return "";
}

/* Collects the disks from <DiskSection> or, before OVF 1.0, from a generic <Section>. */
static void list_disks(struct ova *o)
{
    const struct dc_xml_element *envelope = o->descriptor.root;

    for (const struct dc_xml_element *s = envelope ? envelope->first : NULL; s; s = s->next)
        dc_xml_foreach (s, "Disk", disk)
            if (o->n_disks < OVA_DISKS_MAX)
                o->disks[o->n_disks++] = find_file(envelope, dc_xml_text(disk, "@fileRef"));
}

bool ova_has_disk(const struct ova *o, const char *path)
{
    const char *name = get_base_name(path);

    for (size_t i = 0; i < o->n_disks; i++)
        if (name[0] && strcmp(o->disks[i], name) == 0)
            return true;
    /* If the descriptor lists no disks, accept files named by UUID, as oVirt writes them. */
    return o->has_descriptor && o->n_disks == 0 && strlen(name) == 36 && name[8] == '-' &&
           !name[strspn(name, "0123456789abcdef-")];
}

enum dc_pull ova_read(struct ova *o, struct wrapper_reader *r, struct dc_err *err)
{
    if (!o->bytes)
        return DC_PULL_SPAN;
    const enum dc_pull got = reader_collect(r, o->bytes, o->size, &o->have, err);
    if (got == DC_PULL_WAIT)
        return got;
    dc_autofree char *bytes = dc_steal(o->bytes);
    dc_autofree char *text = malloc(DC_PLAIN_TEXT_ROOM(o->have));
    if (got != DC_PULL_SPAN)
        return got;
    if (!text) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "description of an archive");
        return DC_PULL_FAIL;
    }
    (void)dc_normalize_text(bytes, o->have, text);
    if (o->reads_manifest) {
        o->manifest = dc_steal(text);
    } else {
        o->descriptor = dc_xml_parse(text);
        list_disks(o);
    }
    return got;
}

/* --- The manifest --- */

/*
 * Extracts the checksum from "SHA256(NAME)= HEX" if NAME matches. Writers differ in their use
 * of spaces.
 */
static bool parse_manifest_line(const char *line, size_t len, const char *name,
                                char ret[DC_DIGEST_TEXT])
{
    const char *open = memchr(line, '(', len), *close = memrchr(line, ')', len);
    struct dc_err ignored = {0};
    char digits[DC_DIGEST_TEXT];

    if (!open || !close || close < open)
        return false;
    open += strncmp(open, "(./", 3) == 0 ? 3 : 1;
    if ((size_t)(close - open) != strlen(name) || memcmp(open, name, strlen(name)) != 0)
        return false;
    const char *hex = close + 1 + strspn(close + 1, " \t=");
    (void)snprintf(digits, sizeof digits, "%.*s", (int)(line + len - hex), hex);
    /* The number of digits identifies the algorithm. */
    return dc_checksum_parse(digits, ret, &ignored) == 0;
}

void ova_find_digest(const struct ova *o, struct dc_archive_member *file)
{
    const char *text = o->manifest;

    if (!text)
        return;
    for (size_t len; *text; text += len + (text[len] != '\0')) {
        len = strcspn(text, "\n");
        if (parse_manifest_line(text, len, get_base_name(file->name), file->digest))
            return;
    }
    file->digest[0] = '\0';
}

void ova_done(struct ova *o)
{
    dc_xml_done(&o->descriptor);
    free(o->manifest);
    free(o->bytes);
}
