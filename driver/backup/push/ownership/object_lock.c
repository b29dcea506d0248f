// SPDX-License-Identifier: Apache-2.0
/* push/ownership/object_lock.c - applies Object Lock to single versions and to whole chains. */
#include "push/ownership/object_lock.h"

#include <stdbool.h>

#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "store/store.h"

/* The clock skew that S3 tolerates. */
#define SKEW_S (15 * 60)

int dc_lock_check_store(const struct dc_store_prefix *f, struct dc_err *err)
{
    return dc_store_run(&DC_PREFIX_CALL(f, CHECK_LOCKS, f->store->name), NULL, NULL, err);
}

static int check_date(const struct dc_store_prefix *f, const char *name, struct dc_err *err)
{
    char until[DC_RFC3339_SIZE];

    if (f->lock.until_s > dc_clock_wall_ms() / 1000)
        return 0;
    dc_clock_rfc3339(f->lock.until_s * 1000, false, until);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the lock would have expired at %s, which is in the past; store it "
                   "again with a longer duration",
                   dc_prefix_object_path(f, name), until);
}

/* A lock cannot be shortened, so refuse a date that is too far ahead by the store's clock. */
static int check_clock(const struct dc_store_prefix *f, struct dc_err *err)
{
    const int64_t now_s = dc_store_now(f->store);
    char until[DC_RFC3339_SIZE], now[DC_RFC3339_SIZE];

    if (f->lock.duration_s == 0 || f->lock.until_s - now_s - SKEW_S <= f->lock.duration_s)
        return 0;
    dc_clock_rfc3339(f->lock.until_s * 1000, false, until);
    dc_clock_rfc3339(now_s * 1000, false, now);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "a lock until %s would last longer than its duration, because the store's "
                   "clock shows %s; synchronise the clocks",
                   until, now);
}

int dc_lock_begin(struct dc_store_prefix *f, const struct dc_object_lock *lock,
                  struct dc_err *err)
{
    f->lock = *lock;
    if (lock->until_s == 0)
        return 0;
    if (check_date(f, f->store->name, err) != 0 || dc_lock_check_store(f, err) != 0)
        return -1;
    return check_clock(f, err);
}

/* --- One version --- */

int dc_lock_read(const struct dc_store_prefix *f, const char *name, const char *version,
                 struct dc_object_lock *ret, struct dc_err *err)
{
    struct dc_store_call c = DC_PREFIX_CALL(f, GET_LOCK, name, .version = version);

    if (dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    *ret = c.lock;
    return 0;
}

static bool has_lock(const struct dc_object_lock *is, const struct dc_object_lock *wanted)
{
    return is->until_s >= wanted->until_s && is->compliance == wanted->compliance;
}

/*
 * The upload's lock headers are not enough: another push may have started the upload, or the
 * store may ignore them.
 */
int dc_lock_version(const struct dc_store_prefix *f, const char *name, const char *version,
                    struct dc_err *err)
{
    struct dc_store_call set =
        DC_PREFIX_CALL(f, SET_LOCK, name, .version = version, .lock = f->lock);
    struct dc_object_lock is;

    if (f->lock.until_s == 0)
        return 0;
    if (!version[0])
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s: the store reports no version ID, so it cannot be locked; expected "
                       "a bucket with versioning and Object Lock",
                       dc_store_show(&set));
    if (check_date(f, name, err) != 0 || dc_lock_read(f, name, version, &is, err) != 0)
        return -1;
    if (is.until_s > 0 && is.compliance != f->lock.compliance)
        return dc_fail(err, DC_EXISTS, 0, "%s is locked in mode %s; expected %s",
                       dc_store_show(&set), dc_object_lock_mode(&is),
                       dc_object_lock_mode(&f->lock));
    if (!has_lock(&is, &f->lock) && (dc_store_run(&set, NULL, NULL, err) != 0 ||
                                     dc_lock_read(f, name, version, &is, err) != 0))
        return -1;
    if (has_lock(&is, &f->lock))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the store accepted the lock, but does not report it; expected a store "
                   "with Object Lock",
                   dc_store_show(&set));
}

int dc_lock_extend(const struct dc_store_prefix *f, const char *name, const char *version,
                   struct dc_err *err)
{
    struct dc_store_prefix in_its_mode = *f;
    struct dc_object_lock is;

    if (dc_lock_read(f, name, version, &is, err) != 0)
        return -1;
    if (is.until_s >= f->lock.until_s)
        return 0;
    if (is.until_s > 0)
        in_its_mode.lock.compliance = is.compliance;
    return dc_lock_version(&in_its_mode, name, version, err);
}

/* --- A chain --- */

/* Locks the ownership marker if there is one. "decant push" does not write it. */
static int lock_marker(const struct dc_store_prefix *f, struct dc_err *err)
{
    struct dc_object mark;

    if (dc_prefix_find_oldest(f, DC_BACKUP_OWNER, &mark, err) == 0)
        return dc_lock_version(f, DC_BACKUP_OWNER, mark.version, err);
    if (err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    return 0;
}

int dc_lock_chain(const struct dc_store_prefix *f, const struct dc_chain_index *index,
                  struct dc_err *err)
{
    if (f->lock.until_s == 0)
        return 0;
    for (unsigned i = 0; i < index->n_objects; i++) {
        const struct dc_chain_object *o = &index->objects[i];
        const char *name;
        const struct dc_store_prefix there = dc_prefix_locate(f, o->reference, &name);

        if (!o->version)
            return dc_fail(err, DC_EXISTS, 0,
                           "%s was stored before versioning was enabled for the bucket",
                           dc_prefix_object_path(&there, name));
        if (dc_lock_version(&there, name, o->version, err) != 0 ||
            lock_marker(&there, err) != 0)
            return -1;
    }
    return lock_marker(f, err);
}
