// SPDX-License-Identifier: Apache-2.0
/* compare/differences.c - compares entries of a table, and lists the differences. */
#include "compare/differences.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text/text.h"

/* In the order of enum dc_aspect. */
static const char *const aspect_names[] = {"missing",       "extra",
                                           "left out",      "name",
                                           "type",          "size",
                                           "contents",      "link target",
                                           "device number", "hard link",
                                           "mode",          "owner",
                                           "ACL",           "extended attributes"};

unsigned dc_compare_entries(const struct dc_table_entry *recorded,
                            const struct dc_table_entry *found)
{
    const struct dc_table_entry *a = recorded, *b = found;
    const bool has_same_link = strcmp(a->link, b->link) == 0;

    /* The file's first name has its metadata. */
    if (a->is_hard_link || b->is_hard_link)
        return a->is_hard_link == b->is_hard_link && has_same_link ? 0 : DC_ASPECT_HARD_LINK;
    if ((a->mode & S_IFMT) != (b->mode & S_IFMT))
        return DC_ASPECT_TYPE;
    return (a->size != b->size         ? DC_ASPECT_SIZE
            : a->content != b->content ? DC_ASPECT_CONTENTS
                                       : 0) |
           (has_same_link ? 0 : DC_ASPECT_TARGET) |
           (a->device != b->device ? DC_ASPECT_DEVICE : 0) |
           (a->mode != b->mode && !S_ISLNK(a->mode) ? DC_ASPECT_MODE : 0) |
           (a->uid != b->uid || a->gid != b->gid ? DC_ASPECT_OWNER : 0) |
           (a->access_acl != b->access_acl || a->default_acl != b->default_acl ? DC_ASPECT_ACL
                                                                               : 0) |
           (a->attributes != b->attributes ? DC_ASPECT_ATTRIBUTES : 0);
}

struct dc_table_entry dc_get_compared_fields(const struct dc_table_entry *e)
{
    return (struct dc_table_entry){.path = e->path,
                                   .link = e->link,
                                   .is_hard_link = e->is_hard_link,
                                   .mode = e->mode,
                                   .uid = e->uid,
                                   .gid = e->gid,
                                   .size = e->size,
                                   .device = e->device,
                                   .content = e->content,
                                   .access_acl = e->access_acl,
                                   .default_acl = e->default_acl,
                                   .attributes = e->attributes};
}

/* A long path keeps its end, which identifies the file best. */
static const char *shorten_path(const char *path, char *ret, size_t size)
{
    enum { KEPT = 80 };
    const size_t len = strlen(path);
    const char *end = path + len - DC_MIN(len, (size_t)KEPT);

    while (end > path && (*end & 0xc0) == 0x80) /* Do not split a character. */
        end++;
    const size_t dots = (size_t)snprintf(ret, size, "%s", end > path ? "..." : len ? "" : ".");
    (void)dc_escape_unprintable(end, ret + dots, size - dots);
    return ret;
}

void dc_differences_add(struct dc_differences *d, const char *path, unsigned aspects)
{
    char name[100], item[sizeof d->names];
    const char *separator = " (";

    if (aspects == 0 || d->files++ > d->named)
        return;
    size_t len = (size_t)snprintf(item, sizeof item, "%s%s", d->named > 0 ? ", " : "",
                                  shorten_path(path, name, sizeof name));
    for (size_t i = 0; i < DC_LEN(aspect_names) && len < sizeof item; i++) {
        if (aspects & 1u << i) {
            len += (size_t)snprintf(item + len, sizeof item - len, "%s%s", separator,
                                    aspect_names[i]);
            separator = ", ";
        }
    }
    const size_t used = strlen(d->names);
    if (used + len + sizeof ")" > sizeof d->names)
        return;
    memcpy(d->names + used, item, len);
    memcpy(d->names + used + len, ")", sizeof ")");
    d->named++;
}

const char *dc_differences_format(const struct dc_differences *d, char ret[DC_DIFFERENCES_TEXT])
{
    if (d->files == d->named)
        (void)snprintf(ret, DC_DIFFERENCES_TEXT, "%s", d->names);
    else
        (void)snprintf(ret, DC_DIFFERENCES_TEXT, "%s and %" PRIu64 " more", d->names,
                       d->files - d->named);
    return ret;
}
