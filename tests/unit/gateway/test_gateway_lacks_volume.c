// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/test_gateway_lacks_volume.c - a sender waits for a volume only for a limited
 * time.
 */
#include "base/time/clock.h"
#include "gateway/agent_upload.h"
#include "lib/test.h"

#define NOW_NS (1000 * DC_NS_PER_S)

TEST(waiting_for_a_volume_times_out)
{
    Decant__V1alpha1__UploadState s = DECANT__V1ALPHA1__UPLOAD_STATE__INIT;
    uint64_t since = 0;

    s.volume = DECANT__V1ALPHA1__VOLUME_USE__IN_USE;
    assert_false(dc_gw_has_volume_timed_out(&s, NOW_NS, &since));
    s.volume = DECANT__V1ALPHA1__VOLUME_USE__WANTED;
    assert_false(dc_gw_has_volume_timed_out(&s, NOW_NS, &since));
    assert_false(dc_gw_has_volume_timed_out(&s, NOW_NS + 299 * DC_NS_PER_S, &since));
    assert_true(dc_gw_has_volume_timed_out(&s, NOW_NS + 300 * DC_NS_PER_S, &since));

    /* A volume that arrives and is removed again starts a new wait. */
    s.volume = DECANT__V1ALPHA1__VOLUME_USE__IN_USE;
    assert_false(dc_gw_has_volume_timed_out(&s, NOW_NS + 301 * DC_NS_PER_S, &since));
    s.volume = DECANT__V1ALPHA1__VOLUME_USE__WANTED;
    assert_false(dc_gw_has_volume_timed_out(&s, NOW_NS + 700 * DC_NS_PER_S, &since));
}
