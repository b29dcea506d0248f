// SPDX-License-Identifier: Apache-2.0
/* archive/spool.c - buffers appended bytes, and moves each full buffer to a temporary file. */
#include "archive/spool.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "base/system/files.h"
#include "base/system/node_disk.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

/* Enough for four million files, so that most volumes can be read while the disk is full. */
#define FALLBACK_BYTES (160 * DC_MIB)

struct spool spool_in_target(int target)
{
    return (struct spool){
        .target = target, .buffer_bytes = SPOOL_BUFFER_BYTES, .tail = DC_BUF(FALLBACK_BYTES)};
}

struct spool spool_in_spill_dir(const char *spill_dir)
{
    struct spool s = spool_in_target(-1);

    s.spill_dir = spill_dir;
    return s;
}

void spool_done(struct spool *s)
{
    if (s->has_file)
        (void)close(s->fd);
    dc_buf_free(&s->tail);
    s->has_file = false;
    s->spilled = 0;
}

void spool_reset(struct spool *s)
{
    dc_buf_reset(&s->tail);
    s->spilled = 0;
}

/* --- Writing --- */

static int create_file(const struct spool *s)
{
    if (s->target >= 0)
        return dc_file_create_anonymous(s->target, ".decant-list");
    return dc_broker() ? dc_broker()->open_spill() : dc_file_create_spill(s->spill_dir, s);
}

/* Moves the buffer to the file. Fails only if the bytes may not stay in memory instead. */
static int spill_tail(struct spool *s, struct dc_err *err)
{
    if (s->write_errno == 0 && !s->has_file) {
        s->fd = create_file(s);
        s->has_file = s->fd >= 0;
        s->write_errno = s->has_file ? 0 : errno;
    }
    if (s->write_errno == 0 && dc_node_disk_is_at_limit(s->fd))
        s->write_errno = ENOSPC;
    if (s->write_errno == 0 &&
        dc_file_write_at(s->fd, s->tail.data, s->tail.len, s->spilled) < s->tail.len)
        s->write_errno = errno;
    if (s->write_errno == 0) {
        s->spilled += s->tail.len;
        dc_buf_reset(&s->tail);
    } else if (s->target >= 0) {
        return dc_fail(err, tree_target_error_kind(s->write_errno), s->write_errno,
                       "store the list of files in the target");
    }
    return 0;
}

int spool_append(struct spool *s, const void *data, size_t len, struct dc_err *err)
{
    if (s->tail.len > 0 && s->tail.len + len >= s->buffer_bytes && spill_tail(s, err) != 0)
        return -1;
    if (s->write_errno != 0 && len > s->tail.max - s->tail.len)
        return dc_fail(err, DC_EXHAUSTED, s->write_errno,
                       "the list of files does not fit into memory, and needs free space in "
                       "the agent's state directory (on the command line, in $TMPDIR or "
                       "/var/tmp)");
    return dc_buf_add(&s->tail, data, len) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "list of files");
}

int spool_finish(struct spool *s, struct dc_err *err)
{
    if (s->spilled > 0 && spill_tail(s, err) != 0)
        return -1;
    if (s->tail.len == 0)
        dc_buf_free(&s->tail);
    return 0;
}

/* --- Reading --- */

int spool_read(const struct spool *s, uint64_t at, void *ret, size_t len, struct dc_err *err)
{
    const size_t in_file = at < s->spilled ? (size_t)DC_MIN(len, s->spilled - at) : 0;

    assert(at + len <= spool_length(s));
    if (dc_file_read_at(s->fd, ret, in_file, at) < in_file)
        return dc_fail(err, DC_DEVICE, errno, "read the list of files");
    if (in_file < len)
        memcpy((char *)ret + in_file, s->tail.data + (at + in_file - s->spilled),
               len - in_file);
    return 0;
}

const char *spool_load(const struct spool *s, struct spool_window *w, char *buf, size_t cap,
                       uint64_t at, size_t need, struct dc_err *err)
{
    const uint64_t length = spool_length(s);

    assert(at < length && need <= cap);
    if (at >= s->spilled)
        return s->tail.data + (at - s->spilled);
    if (at < w->from || DC_MIN(at + need, length) > w->from + w->len) {
        const size_t len = (size_t)DC_MIN(cap, length - at);

        *w = (struct spool_window){0};
        if (spool_read(s, at, buf, len, err) != 0)
            return NULL;
        *w = (struct spool_window){at, len};
    }
    return buf + (at - w->from);
}

/* --- Large buffers --- */

/* Writing the file first allocates it, so that a full disk cannot raise SIGBUS later. */
void *spool_map_buffer(const char *spill_dir, size_t len)
{
    static const char zeros[16 * DC_KIB];
    const struct spool s = spool_in_spill_dir(spill_dir);
    dc_autoclose int fd = create_file(&s);

    for (size_t at = 0; at < len; at += sizeof zeros)
        if (fd < 0 || dc_file_write_at(fd, zeros, sizeof zeros, at) < sizeof zeros)
            return NULL;
    void *buffer = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    return buffer == MAP_FAILED ? NULL : buffer;
}

void spool_unmap_buffer(void *buffer, size_t len)
{
    if (buffer)
        (void)munmap(buffer, len);
}
