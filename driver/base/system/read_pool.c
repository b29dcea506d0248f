// SPDX-License-Identifier: Apache-2.0
/* base/system/read_pool.c - keeps several reads of one file or device in flight. */
#include "base/system/read_pool.h"

#include <assert.h>
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/num.h"

static void run_read(struct dc_pool_work *work, unsigned thread)
{
    struct dc_read *r = dc_container_of(work, struct dc_read, work);
    const struct dc_read_pool *p = r->pool;
    const size_t want = (size_t)dc_align_up(r->len, p->block);
    size_t got = 0;

    (void)thread;
    /* A partial block is the end of a file, after which O_DIRECT would refuse to read. */
    while (got < want && got % p->block == 0 && r->error == 0) {
        const ssize_t n = pread(p->fd, r->buf + got, want - got, (off_t)(r->off + got));

        if (n == 0)
            break;
        if (n > 0)
            got += (size_t)n;
        else if (errno != EINTR)
            r->error = errno;
    }
    r->got = DC_MIN(got, r->len);
    if (p->inspect)
        p->inspect(p->arg, r);
}

bool dc_read_pool_start(struct dc_read_pool *p)
{
    const size_t bytes = p->n_reads * p->buffer_bytes;
    void *mem = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    assert(p->n_reads <= DC_READ_POOL_MAX);
    if (mem == MAP_FAILED)
        return false;
    p->mem = mem;
    /* With huge pages, a request is one contiguous segment. */
    (void)madvise(mem, bytes, MADV_HUGEPAGE);
    for (unsigned i = 0; i < p->n_reads; i++)
        p->reads[i] = (struct dc_read){
            .buf = p->mem + i * p->buffer_bytes, .work.run = run_read, .pool = p};
    (void)dc_work_pool_init(&p->workers, DC_MIN(p->n_reads, DC_READ_POOL_THREADS),
                            &(struct dc_err){0});
    return true;
}

void dc_read_pool_done(struct dc_read_pool *p)
{
    dc_work_pool_done(&p->workers);
    if (p->mem)
        (void)munmap(p->mem, p->n_reads * p->buffer_bytes);
    p->mem = NULL;
}

void dc_read_submit(struct dc_read_pool *p, struct dc_read *read, uint64_t off, size_t len)
{
    assert(len <= p->buffer_bytes && off % p->block == 0);
    read->off = off;
    read->len = len;
    read->error = 0;
    if (p->workers.threads.n > 0)
        dc_work_submit(&p->workers, &read->work);
    else
        run_read(&read->work, 0);
}

void dc_read_wait(struct dc_read_pool *p, const struct dc_read *read)
{
    dc_work_wait(&p->workers, &read->work);
}
