// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/ca_bundles.h - whom the API server trusts when it calls the gateway.
 *
 * The APIService and the webhook of deploy/cdi/virtctl come without a caBundle. They get the authority that signs
 * decant-upload-tls, and its successors. Whoever brings that Secret brings the caBundle, too: it is not touched then.
 */
#pragma once
#include "kube/watch.h"
#include "runtime/runtime.h"

enum { DC_UT_API_SERVICE, DC_UT_WEBHOOK, DC_UT_CALLERS };

struct dc_ut_bundles {
    struct dc_runtime *runtime;
    struct dc_kube_watch *watch[DC_UT_CALLERS];
    struct dc_loop_timer timer;
    struct dc_kube_call *call;
};

/* b is zeroed; after a failure, too, it is to be stopped. */
int dc_ut_bundles_start(struct dc_ut_bundles *b, struct dc_runtime *runtime,
                        struct dc_err *err);
/* The loop must not run any more. */
void dc_ut_bundles_stop(struct dc_ut_bundles *b);

/* The patch that puts ca into the object of deploy/cdi/virtctl; NULL: it has it, or no memory. Pure. */
json_t *dc_ut_bundle_patch(unsigned caller, const json_t *object, const char *ca);
