// SPDX-License-Identifier: Apache-2.0
/* archive/member_read_ahead.c - keeps a window of announced members ahead of a reader. */
#include "archive/member_read_ahead.h"

#include "archive/virtual_entry.h"

void member_read_ahead_init(struct member_read_ahead *a, const struct tree *root,
                            const struct member_list *list)
{
    *a = (struct member_read_ahead){.root = root, .reader.list = list};
    (void)pthread_mutex_init(&a->lock, NULL);
}

void member_read_ahead_done(struct member_read_ahead *a)
{
    if (!a->root)
        return;
    read_ahead_free_at(&a->loader);
    (void)pthread_mutex_destroy(&a->lock);
}

/* Announces the next member if its contents will be read, or skips to one that may be. */
static int consider_next(struct member_read_ahead *a, struct dc_err *err)
{
    const uint32_t i = a->next++;
    char path[PATH_MAX];
    struct member m;
    uint64_t end;

    if (member_reader_get(&a->reader, i, &m, &end, err) != 0)
        return -1;
    const uint64_t content = m.at + (uint64_t)m.head * TAR_ENTRY_BLOCK;
    const uint64_t wanted = a->filter ? a->filter(a->filter_arg, content) : content;
    if (wanted > end && member_list_find(a->reader.list, wanted, &a->next, err) != 0)
        return -1;
    a->next = DC_MAX(a->next, i + 1);
    if (wanted > content || content == end)
        return 0;
    if (member_reader_get_path(&a->reader, i, path, err) != 0)
        return -1;
    if (!a->loader)
        a->loader = read_ahead_new(a->root, READ_AHEAD_CONTENTS);
    read_ahead_add(a->loader, path);
    a->waiting[a->added++ % READ_AHEAD_FILES] = i;
    return 0;
}

/* Fills the window once it is half empty, so that the files are loaded in whole batches. */
static void fill_window(struct member_read_ahead *a)
{
    const uint32_t count = a->reader.list->count;
    struct dc_err ignored = {0};

    while (a->taken < a->added && a->waiting[a->taken % READ_AHEAD_FILES] <= a->current)
        a->taken++;
    if (a->added - a->taken > READ_AHEAD_FILES / 2 || a->next >= count)
        return;
    /* Members without contents do not fill the window, so limit the work of one call. */
    for (unsigned steps = 0; a->added - a->taken < READ_AHEAD_FILES && a->next < count &&
                             steps < 4 * READ_AHEAD_FILES;
         steps++)
        if (consider_next(a, &ignored) != 0)
            a->next = count;
    read_ahead_flush(a->loader);
}

void member_read_ahead_advance(struct member_read_ahead *a, uint32_t member)
{
    if (pthread_mutex_trylock(&a->lock) != 0)
        return;
    if (member == 0 && a->current > 0 && !a->filter) {
        a->current = a->next = 0;
        a->taken = a->added;
    }
    /* With a filter, the reader is expected to jump. */
    if (member >= a->current && (a->filter || member - a->current <= READ_AHEAD_FILES)) {
        a->current = member;
        a->next = DC_MAX(a->next, member + 1);
        fill_window(a);
    }
    (void)pthread_mutex_unlock(&a->lock);
}
