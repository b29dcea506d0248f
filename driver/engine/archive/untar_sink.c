// SPDX-License-Identifier: Apache-2.0
/* archive/untar_sink.c - a sink that reads a tar archive and unpacks it below a directory. */
#include "archive/untar_sink.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "archive/buffer_queue.h"
#include "archive/confined_tree.h"
#include "archive/unpack.h"
#include "base/num.h"
#include "decant/cleanup.h"

enum { SLOTS_MAX = 64 };

enum work { WORK_RUNS, WORK_DONE, WORK_FAILED };

struct sink_archive {
    struct dc_sink k;
    struct dc_archive_ways ways;
    char *mem;
    struct inbox_slot slots[SLOTS_MAX], *free;
    bool told, ended; /* a failure through reap(); dc_sink_end() was called */
    pthread_t thread;
    bool running, fed; /* the thread is to be joined; inbox is to be done with */

    struct inbox inbox;
    struct tree tree; /* the thread's, while it runs */
    struct unpack_counts counts;

    pthread_mutex_t lock; /* both below; never with the inbox's */
    enum work work;
    struct dc_err err;
};

static struct sink_archive *archive_of(struct dc_sink *k)
{
    return (struct sink_archive *)(void *)k;
}

/* --- The thread --- */

static int work_all(struct sink_archive *s, struct dc_err *err)
{
    if (unpack_run(&s->inbox, &s->tree, &s->ways, &s->counts, err) != 0)
        return -1;
    if (syncfs(s->tree.root) != 0)
        return dc_fail(err, tree_kind(errno), errno, "flush what was unpacked");
    return 0;
}

static void *archive_run(void *arg)
{
    struct sink_archive *s = arg;
    struct dc_err err = {0};
    const char *p = NULL;
    size_t len = 0;

    int rc = work_all(s, &err);
    pthread_mutex_lock(&s->lock);
    s->work = rc == 0 ? WORK_DONE : WORK_FAILED;
    s->err = err;
    pthread_mutex_unlock(&s->lock);
    inbox_ring(&s->inbox);
    /* The rest is only counted home. */
    while (inbox_next(&s->inbox, &p, &len) == INBOX_DATA)
        ;
    return NULL;
}

static enum work get_work_state(struct sink_archive *s, struct dc_err *err)
{
    pthread_mutex_lock(&s->lock);
    enum work at = s->work;
    if (at == WORK_FAILED)
        *err = s->err;
    pthread_mutex_unlock(&s->lock);
    return at;
}

/* --- The owner --- */

static bool archive_lend(struct dc_sink *k, struct dc_span *span)
{
    struct sink_archive *s = archive_of(k);
    struct inbox_slot *slot = s->free;

    if (!slot)
        return false;
    s->free = slot->next;
    span->buf = slot->buf;
    span->cap = s->ways.slot_bytes;
    return true;
}

static struct inbox_slot *slot_of(struct sink_archive *s, const struct dc_span *span)
{
    size_t nth = (size_t)((char *)span->buf - s->mem) / s->ways.slot_bytes;

    assert(nth < s->ways.slots && span->buf == s->slots[nth].buf);
    return &s->slots[nth];
}

static void slot_free(struct sink_archive *s, struct inbox_slot *slot)
{
    slot->next = s->free;
    s->free = slot;
}

static void archive_give_back(struct dc_sink *k, struct dc_span *span)
{
    slot_free(archive_of(k), slot_of(archive_of(k), span));
}

static int archive_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);
    struct inbox_slot *slot = slot_of(s, span);

    (void)err;
    assert(span->kind == DC_SPAN_DATA && span->off == k->submitted && !s->ended);
    slot->len = span->len;
    k->in_flight++;
    inbox_put(&s->inbox, slot);
    return 0;
}

static int archive_submit(struct dc_sink *k, struct dc_err *err)
{
    (void)k; /* put has given it to the thread */
    (void)err;
    return 0;
}

static void home_take(struct sink_archive *s)
{
    struct inbox_slot *slot = inbox_home(&s->inbox), *next;

    for (; slot; slot = next) {
        next = slot->next;
        s->k.written += slot->len;
        s->k.in_flight--;
        slot_free(s, slot);
    }
}

static int archive_reap(struct dc_sink *k, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);

    home_take(s);
    if (s->told || get_work_state(s, err) != WORK_FAILED)
        return 0;
    s->told = true;
    return -1;
}

static void archive_end(struct dc_sink *k)
{
    archive_of(k)->ended = true;
    inbox_end(&archive_of(k)->inbox);
}

static enum dc_sync archive_sync(struct dc_sink *k, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);

    assert(s->ended);
    home_take(s);
    switch (get_work_state(s, err)) {
    case WORK_DONE:
        return DC_SYNC_DONE;
    case WORK_FAILED:
        return DC_SYNC_FAIL;
    case WORK_RUNS:
        break;
    }
    return DC_SYNC_WAIT;
}

static void archive_close(struct dc_sink *k)
{
    struct sink_archive *s = archive_of(k);

    if (s->running) {
        inbox_drop(&s->inbox);
        pthread_join(s->thread, NULL);
    }
    if (s->fed) {
        inbox_done(&s->inbox);
        pthread_mutex_destroy(&s->lock);
    }
    tree_close(&s->tree);
    free(s->mem);
    free(s);
}

static const struct dc_sink_ops archive_ops = {
    .name = "archive",
    .lend = archive_lend,
    .put = archive_put,
    .give_back = archive_give_back,
    .submit = archive_submit,
    .reap = archive_reap,
    .end = archive_end,
    .sync = archive_sync,
    .close = archive_close,
};

void dc_archive_ways_default(struct dc_archive_ways *ret)
{
    *ret = (struct dc_archive_ways){
        .slots = 8,
        .slot_bytes = 256 * DC_KIB,
        .owners = geteuid() == 0,
        .xattrs = true,
    };
}

static void archive_close_at(struct sink_archive **s)
{
    if (*s)
        archive_close(&(*s)->k);
}

static int slots_make(struct sink_archive *s, struct dc_err *err)
{
    s->mem = malloc(s->ways.slots * s->ways.slot_bytes);
    if (!s->mem)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffers for the archive");
    for (unsigned i = s->ways.slots; i-- > 0;) {
        s->slots[i].buf = s->mem + i * s->ways.slot_bytes;
        slot_free(s, &s->slots[i]);
    }
    return 0;
}

int dc_sink_archive_open(const char *directory, const struct dc_archive_ways *ways,
                         struct dc_sink **ret, struct dc_err *err)
{
    assert(ways->slots > 0 && ways->slots <= SLOTS_MAX && ways->slot_bytes > 0);
    DC_AUTO(archive_close_at) struct sink_archive *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive sink");
    s->k = (struct dc_sink){
        .ops = &archive_ops, .size = UINT64_MAX, .block = 1, .fd = -1, .stream = true};
    s->ways = *ways;
    s->tree.root = s->tree.held = -1;
    if (slots_make(s, err) != 0 || tree_open(directory, &s->tree, err) != 0 ||
        inbox_init(&s->inbox, err) != 0)
        return -1;
    pthread_mutex_init(&s->lock, NULL);
    s->fed = true;
    s->k.fd = s->inbox.event;
    int rc = pthread_create(&s->thread, NULL, archive_run, s);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "start a thread for the archive");
    s->running = true;
    *ret = &dc_steal(s)->k;
    return 0;
}

void dc_sink_archive_counts(struct dc_sink *k, struct dc_archive_counts *ret)
{
    struct unpack_counts *c = &archive_of(k)->counts;

    *ret = (struct dc_archive_counts){
        .entries = c->entries, .bytes = c->bytes, .attributes_left = c->left.n};
    if (ret->attributes_left > 0)
        memcpy(ret->first_left, c->left.first, sizeof ret->first_left);
}
