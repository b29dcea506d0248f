// SPDX-License-Identifier: Apache-2.0
/* sink/uring.c - a sink that writes with io_uring. */
#include <assert.h>
#include <errno.h>
#include <liburing.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "sink/write_buffers.h"

/*
 * liburing maps and unmaps rings with raw system calls, which ThreadSanitizer cannot see.
 * Without these annotations, it would confuse a ring with one that another thread had at the
 * same address.
 */
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
static char ring_addresses;
#define record_ring_mapped()    __tsan_acquire(&ring_addresses)
#define record_ring_unmapping() __tsan_release(&ring_addresses)
#else
#define record_ring_mapped()    ((void)0)
#define record_ring_unmapping() ((void)0)
#endif

enum { SUBMIT_TRIES = 100 };

struct sink_uring {
    struct write_buffers w;
    struct io_uring ring;
    bool ring_open;
    /* The sandbox's parent created the ring, with the target as registered file 0. */
    bool restricted;
    bool tried_registration; /* Buffer registration has been attempted. */
    bool buffers_registered; /* The buffers are registered. */
};

static struct sink_uring *uring_of(struct dc_sink *k)
{
    return (struct sink_uring *)(void *)k;
}

static void prepare_sqe(struct sink_uring *u, struct io_request *s)
{
    struct io_uring_sqe *sqe = io_uring_get_sqe(&u->ring);
    uint64_t off = s->off + s->done, len = io_request_bytes(s, u->w.slot_bytes);

    assert(sqe); /* The ring has an entry for each slot and one for the flush. */
    switch (s->op) {
    case IO_FLUSH:
        io_uring_prep_fsync(sqe, u->w.target, IORING_FSYNC_DATASYNC);
        break;
    case IO_PUNCH:
    case IO_ZERO_RANGE:
        /*
         * Masking avoids sign warnings with both liburing 2.3 (signed arguments) and 2.9
         * (unsigned).
         */
        io_uring_prep_fallocate(sqe, u->w.target, io_request_fallocate_mode(s), off & INT64_MAX,
                                len & INT64_MAX);
        break;
    case IO_WRITE:
    case IO_WRITE_ZEROS:
        if (u->buffers_registered)
            io_uring_prep_write_fixed(sqe, u->w.target, io_request_get_buffer(s), (unsigned)len,
                                      off, (int)s->index);
        else
            io_uring_prep_write(sqe, u->w.target, io_request_get_buffer(s), (unsigned)len, off);
        break;
    case IO_READ:
        io_uring_prep_read(sqe, u->w.target, io_request_get_buffer(s), (unsigned)len, off);
        break;
    }
    if (u->restricted) {
        sqe->fd = 0;
        sqe->flags |= IOSQE_FIXED_FILE;
    }
    io_uring_sqe_set_data(sqe, s);
}

/*
 * Handles a failed submission. Unsubmitted requests will never complete, so stop counting them
 * as in flight.
 */
static int handle_submit_failure(struct sink_uring *u, int rc, struct dc_err *err)
{
    unsigned left = io_uring_sq_ready(&u->ring);

    write_buffers_stop(&u->w);
    if (left > u->w.k.in_flight) { /* The flush was not submitted either. */
        u->w.sync = SYNC_BAD;
        u->w.sync_res = rc;
    }
    u->w.k.in_flight -= DC_MIN(u->w.k.in_flight, left);
    return dc_fail(err, DC_DEVICE, -rc, "submit requests to the kernel");
}

/*
 * Registers the buffers with io_uring. That takes about 5 ms, so wait until as much has been
 * written as they hold, which spares small images the cost. Registration fails under a low
 * locked memory limit, which costs CPU time but not throughput.
 */
static void register_buffers(struct sink_uring *u)
{
    struct iovec iov[SINK_MAX_SLOTS];

    if (u->tried_registration || u->w.buffer_owner || u->w.k.written < u->w.mem_bytes)
        return;
    u->tried_registration = true;
    for (unsigned i = 0; i < u->w.n_slots; i++)
        iov[i] = (struct iovec){.iov_base = u->w.slot[i].buf, .iov_len = u->w.slot_bytes};
    u->buffers_registered = io_uring_register_buffers(&u->ring, iov, u->w.n_slots) == 0;
}

static int uring_submit(struct dc_sink *k, struct dc_err *err)
{
    struct sink_uring *u = uring_of(k);

    if (u->w.failed)
        return 0;
    register_buffers(u);
    for (struct io_request *next, *s = write_buffers_take_ready(&u->w); s; s = next) {
        next = s->next;
        prepare_sqe(u, s);
    }
    for (int tries = 0; io_uring_sq_ready(&u->ring) > 0; tries++) {
        int rc = io_uring_submit(&u->ring);

        if ((rc < 0 && rc != -EINTR && rc != -EAGAIN && rc != -EBUSY) ||
            (rc <= 0 && tries >= SUBMIT_TRIES))
            return handle_submit_failure(u, rc < 0 ? rc : -EAGAIN, err);
    }
    return 0;
}

static int uring_reap(struct dc_sink *k, struct dc_err *err)
{
    struct sink_uring *u = uring_of(k);
    struct io_uring_cqe *cqe;
    unsigned head, seen = 0;
    bool failed_before = u->w.failed;

    (void)io_uring_get_events(&u->ring); /* Make the kernel post any pending completions. */
    io_uring_for_each_cqe (&u->ring, head, cqe) {
        struct io_request *s = io_uring_cqe_get_data(cqe);
        /* After a second EAGAIN from io_uring, use a blocking system call. */
        const bool by_hand = cqe->res == -EAGAIN && s->retries > 0 && !u->w.failed;

        seen++;
        write_buffers_completed(
            &u->w, s, by_hand ? io_request_run(s, u->w.target, u->w.slot_bytes) : cqe->res,
            err);
    }
    io_uring_cq_advance(&u->ring, seen);
    return write_buffers_reaped(&u->w, failed_before, err);
}

/*
 * Waits for submitted requests and closes the sink. Avoids io_uring_submit_and_wait(), which
 * would send requests whose submission had failed.
 */
static void uring_close(struct dc_sink *k)
{
    struct sink_uring *u = uring_of(k);

    if (u->ring_open) {
        write_buffers_stop(&u->w);
        while (k->in_flight > 0 || u->w.sync == SYNC_REQUESTED) {
            struct dc_err ignored = {0};
            struct io_uring_cqe *cqe = NULL;
            int rc = io_uring_wait_cqe(&u->ring, &cqe);

            if (rc < 0 && rc != -EINTR)
                break;
            (void)uring_reap(k, &ignored);
        }
        /* The parent's ring is reused if the fill starts over. */
        if (u->restricted && u->buffers_registered)
            (void)io_uring_unregister_buffers(&u->ring);
        record_ring_unmapping();
        io_uring_queue_exit(&u->ring);
    }
    write_buffers_done(&u->w);
    free(u);
}

static const struct dc_sink_ops uring_ops = {
    .name = "uring",
    .borrow = write_buffers_borrow,
    .put = write_buffers_put,
    .give_back = write_buffers_give_back,
    .hold = write_buffers_hold,
    .release = write_buffers_release,
    .submit = uring_submit,
    .reap = uring_reap,
    .flush_ahead = write_buffers_flush_ahead,
    .sync = write_buffers_sync,
    .close = uring_close,
};

static void uring_close_at(struct sink_uring **u)
{
    if (*u)
        uring_close(&(*u)->w.k);
}

/* --- Restricted rings for the sandbox, since seccomp cannot filter io_uring operations --- */

static int restrict_ring(unsigned ring)
{
    static const struct io_uring_restriction only[] = {
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_WRITE},
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_WRITE_FIXED},
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_READ},
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_FSYNC},
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_FALLOCATE},
        {.opcode = IORING_RESTRICTION_SQE_FLAGS_REQUIRED, .sqe_flags = IOSQE_FIXED_FILE},
        {.opcode = IORING_RESTRICTION_REGISTER_OP, .register_op = IORING_REGISTER_BUFFERS},
        {.opcode = IORING_RESTRICTION_REGISTER_OP, .register_op = IORING_UNREGISTER_BUFFERS},
        /* Only the parent can use these two. The child's seccomp filter blocks them. */
        {.opcode = IORING_RESTRICTION_REGISTER_OP, .register_op = IORING_REGISTER_FILES},
        {.opcode = IORING_RESTRICTION_REGISTER_OP, .register_op = IORING_UNREGISTER_FILES},
    };
    int rc = io_uring_register(ring, IORING_REGISTER_RESTRICTIONS, only, DC_LEN(only));

    return rc == 0 ? io_uring_register(ring, IORING_REGISTER_ENABLE_RINGS, NULL, 0) : rc;
}

int dc_sink_create_restricted_ring(struct io_uring_params *ret)
{
    int ring = -EINVAL;

    for (int plain = 0; plain < 2 && ring == -EINVAL; plain++) {
        *ret = (struct io_uring_params){.flags = IORING_SETUP_R_DISABLED |
                                                 (plain ? 0 : IORING_SETUP_COOP_TASKRUN)};
        ring = io_uring_setup(SINK_MAX_SLOTS + 1, ret);
    }
    if (ring < 0)
        return ring == -EINVAL ? -ENOSYS : ring; /* Restrictions require Linux 5.10. */
    int rc = restrict_ring((unsigned)ring);
    if (rc == 0)
        return ring;
    (void)close(ring);
    return rc;
}

int dc_sink_set_ring_target(int ring, int target)
{
    (void)io_uring_register((unsigned)ring, IORING_UNREGISTER_FILES, NULL, 0);
    return target < 0 ? 0
                      : io_uring_register((unsigned)ring, IORING_REGISTER_FILES, &target, 1);
}

/*
 * Maps the ring received from the parent process, and initializes it as io_uring_queue_init()
 * would.
 */
static int map_restricted_ring(struct sink_uring *u)
{
    struct io_uring_params params;
    dc_autoclose int fd = dc_broker()->open_ring(&params);
    int rc = fd < 0 ? -errno : io_uring_queue_mmap(fd, &params, &u->ring);

    if (rc < 0)
        return rc;
    /* Versions of liburing differ in which of these fields io_uring_queue_mmap() sets. */
    u->ring.ring_fd = u->ring.enter_ring_fd = dc_steal_fd(&fd);
    u->ring.flags = params.flags;
    u->ring.features = params.features;
    u->restricted = true;
    record_ring_mapped();
    /* Continue where an earlier sink left off. */
    u->ring.sq.sqe_head = u->ring.sq.sqe_tail = *u->ring.sq.ktail;
    for (unsigned i = 0; i < params.sq_entries; i++)
        u->ring.sq.array[i] = i;
    return 0;
}

/* --- Opening --- */

/*
 * Creates a ring with the optimizations of Linux 6.0, or a plain one on older kernels.
 * IORING_SETUP_DEFER_TASKRUN is unusable, because deferred completions do not wake epoll (seen
 * on 6.18), where this thread sleeps.
 */
static int init_own_ring(struct sink_uring *u, unsigned entries)
{
    int rc = io_uring_queue_init(entries, &u->ring,
                                 IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_COOP_TASKRUN);

    return rc == -EINVAL ? io_uring_queue_init(entries, &u->ring, 0) : rc;
}

static int open_ring(struct sink_uring *u, struct dc_err *err)
{
    int rc = dc_broker() ? map_restricted_ring(u) : init_own_ring(u, u->w.n_slots + 1);

    if (rc == -EPERM || rc == -ENOSYS || rc == -EACCES) /* SELinux returns EACCES. */
        return dc_fail(err, DC_UNSUPPORTED, -rc,
                       "io_uring is not allowed here; allow it in the seccomp profile, the "
                       "SELinux policy and "
                       "sysctl kernel.io_uring_disabled, or use the engine \"threads\"");
    if (rc == -ENOMEM) /* Before Linux 5.12, rings count as locked memory. */
        return dc_fail(err, DC_NO_MEMORY, -rc,
                       "no memory for an io_uring; raise the limit of locked memory "
                       "(RLIMIT_MEMLOCK), or use the engine \"threads\"");
    if (rc < 0)
        return dc_fail(err, DC_DEVICE, -rc, "set up io_uring");
    record_ring_mapped();
    u->ring_open = true;
    /* io_uring_enter() may be blocked even though setup succeeded. */
    rc = io_uring_get_events(&u->ring);
    return rc >= 0 ? 0 : dc_fail(err, DC_DEVICE, -rc, "enter io_uring");
}

int dc_sink_uring_open(const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_sink **ret, struct dc_err *err)
{
    DC_AUTO(uring_close_at) struct sink_uring *u = calloc(1, sizeof *u);

    if (!u)
        return dc_fail(err, DC_NO_MEMORY, 0, "sink");
    if (write_buffers_init(&u->w, &uring_ops, target, options, err) != 0 ||
        open_ring(u, err) != 0)
        return -1;
    u->w.k.fd = u->ring.ring_fd;
    *ret = &dc_steal(u)->w.k;
    return 0;
}
