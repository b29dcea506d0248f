// SPDX-License-Identifier: Apache-2.0
/*
 * files/proxy_test.h - decides whether large files are downloaded in requests of limited size.
 *
 * As a reverse proxy, nginx reads each response from its backend at full speed. If a file then
 * switches to parallel ranges, the backend sends it twice. Limited requests avoid that, but an
 * empty cache would fetch the whole file for each of them. The test tells the two apart by
 * requesting the last byte of one file, which such a cache is slow to deliver.
 */
#pragma once
#include "files/lister.h"
#include "net/loop.h"

enum proxy_verdict {
    PROXY_UNTESTED,
    PROXY_TESTING,
    PROXY_LIMIT_REQUESTS,
    PROXY_REQUEST_WHOLE_FILES,
};

/* Initialize to zero, except for `lister`. */
struct proxy_test {
    struct lister *lister;
    enum proxy_verdict verdict;
    /* Outlasts the deadline while a cache loads the file. NULL if no request is running. */
    struct dc_source *request;
    struct dc_loop_timer deadline;
    bool is_range_from_nginx;
};

/*
 * Starts the test with the non-empty file `e`, unless it has been started before. Sends a
 * request only if the listing came from nginx.
 */
void proxy_test_start(struct proxy_test *t, const struct file_entry *e);
/* Call whenever the lister's waker has run. */
void proxy_test_step(struct proxy_test *t);
void proxy_test_stop(struct proxy_test *t);
