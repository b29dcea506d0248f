// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_nbd.c - NBD URLs, and the holes that a server reports. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "location/nbd_url.h"
#include "source/nbd_requests.h"

TEST(nbd_urls_are_parsed_or_refused)
{
    static const struct {
        const char *url, *host, *port, *socket, *export; /* export NULL: refused */
    } rows[] = {
        {"nbd://h", "h", "10809", NULL, ""},
        {"nbd://h/", "h", "10809", NULL, ""},
        {"NBDS://h:1/a%20b/c", "h", "1", NULL, "a b/c"},
        {"nbd://[fd00::1]:99/x", "fd00::1", "99", NULL, "x"},
        {"nbd://[fd00::1]/x", "fd00::1", "10809", NULL, "x"},
        {"nbd+unix:///x?socket=/run/a%20b", NULL, NULL, "/run/a b", "x"},
        {"nbd+unix://?socket=/s", NULL, NULL, "/s", ""},
        {"nbd://h\n", "h", "10809", NULL, ""},
        {"nbd+unix:///x?socket=s", NULL, NULL, NULL, NULL},
        {"nbd+unix://h/x?socket=/s", NULL, NULL, NULL, NULL},
        {"nbd+unix:///x", NULL, NULL, NULL, NULL},
        {"nbd://h/x?socket=/s", NULL, NULL, NULL, NULL},
        {"nbd://h:0/x", NULL, NULL, NULL, NULL},
        {"nbd://h:65536/x", NULL, NULL, NULL, NULL},
        {"nbd://u@h/x", NULL, NULL, NULL, NULL},
        {"nbd://[fd00::1/x", NULL, NULL, NULL, NULL},
        {"nbd://", NULL, NULL, NULL, NULL},
        {"http://h/x", NULL, NULL, NULL, NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_nbd_url u = {0};
        struct dc_err err = {0};

        if (dc_nbd_url_parse(rows[i].url, &u, &err) != (rows[i].export ? 0 : -1))
            fail_msg("%s: %s", rows[i].url, err.msg);
        if (!rows[i].export)
            continue;
        assert_string_equal(u.export, rows[i].export);
        assert_string_equal(u.host ? u.host : "", rows[i].host ? rows[i].host : "");
        assert_string_equal(u.port ? u.port : "", rows[i].port ? rows[i].port : "");
        assert_string_equal(u.socket ? u.socket : "", rows[i].socket ? rows[i].socket : "");
        assert_int_equal(u.tls, i == 2);
        dc_nbd_url_done(&u);
    }
}

TEST(hole_map_keeps_whole_blocks_and_is_limited)
{
    struct nbd_holes h = {0};
    uint64_t end = 0, size = 10 * DC_MIB + 5;

    nbd_holes_add(&h, 100, false, size);
    nbd_holes_add(&h, DC_MIB, true, size); /* whole blocks of it are a hole */
    nbd_holes_add(&h, DC_MIB - 100, false, size);
    nbd_holes_add(&h, 8192, true, size); /* is read */
    nbd_holes_add(&h, DC_MIB - 8192, false, size);
    nbd_holes_add(&h, DC_MIB, true, size);
    nbd_holes_add(&h, UINT32_MAX, true, size); /* servers may report more than the size */
    assert_int_equal(h.known, size);
    assert_int_equal(h.n, 2);
    assert_false(nbd_holes_at(&h, 0, &end));
    assert_int_equal(end, 4096);
    assert_true(nbd_holes_at(&h, 4096, &end));
    assert_int_equal(end, DC_MIB);
    assert_false(nbd_holes_at(&h, end, &end));
    assert_true(nbd_holes_at(&h, end, &end));
    assert_int_equal(end, size);
    nbd_holes_forget(&h, 2 * DC_MIB);
    assert_int_equal(h.n, 1);

    h = (struct nbd_holes){0};
    for (unsigned i = 0; i < NBD_HOLES; i++) {
        assert_true(nbd_holes_add(&h, 64 * DC_KIB, true, UINT64_MAX));
        assert_true(nbd_holes_add(&h, 64 * DC_KIB, false, UINT64_MAX));
    }
    end = h.known;
    assert_false(nbd_holes_add(&h, 64 * DC_KIB, true, UINT64_MAX));
    assert_int_equal(h.known, end); /* it is asked for again */
}
