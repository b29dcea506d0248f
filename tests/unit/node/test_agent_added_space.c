// SPDX-License-Identifier: Apache-2.0
/* test_agent_added_space.c - an agent zeroes what a cloned device has beyond its source. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "local_fixture.h"

#define SOURCE (16 * DC_MIB)
#define DEVICE (20 * DC_MIB)

static struct fill_request *ask_added_space(struct local *l, bool block,
                                            Decant__V1alpha1__AddedSpace *space)
{
    struct fill_request *r = ask(l, "fill-1", 1, block);

    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_ADDED_SPACE;
    r->source.added_space = space;
    return r;
}

TEST(only_certain_space_is_overwritten)
{
    static const struct {
        const char *name;
        uint64_t source, reported;
        size_t data; /* The device has zeros from here on. */
        bool is_certain, succeeds;
    } rows[] = {
        {"old data in space that was certainly added", SOURCE, DEVICE, DEVICE, true, true},
        {"old data in space that may be the source's", SOURCE, DEVICE, DEVICE, false, false},
        {"uncertain space that contains only zeros", SOURCE, DEVICE, SOURCE, false, true},
        /* The driver may have rounded the source up, or has rounded the clone up. */
        {"the driver may have rounded the source up", SOURCE - DC_MIB, DEVICE, SOURCE, true,
         false},
        {"the device is larger than reported", SOURCE, DEVICE - DC_MIB, SOURCE + 512, true,
         false},
        {"the device is smaller than reported", SOURCE, DEVICE + DC_MIB, SOURCE, true, false},
        {"the source size is no whole sector", SOURCE + 1, DEVICE, SOURCE, true, false},
        {"the source size is unknown", 0, DEVICE, DEVICE, true, false},
    };
    dc_autofree char *content = malloc(DEVICE);
    struct t_device device;
    struct local l;

    assert_non_null(content);
    if (!t_device_open(&device, DEVICE, 512)) {
        free(dc_steal(content));
        skip_without("a loop device");
        return;
    }
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        Decant__V1alpha1__AddedSpace space = DECANT__V1ALPHA1__ADDED_SPACE__INIT;

        print_message("%s\n", rows[i].name);
        memset(content, 0, DEVICE);
        memset(content, 'd', rows[i].data);
        assert_int_equal(pwrite(device.fd, content, DEVICE, 0), DEVICE);
        assert_int_equal(fsync(device.fd), 0);
        space.source_bytes = rows[i].source;
        space.is_size_certain = rows[i].is_certain;
        up(&l, "", 0);
        l.f.local = device.path;
        agent_start(&l.f);
        ask_added_space(&l, true, &space)->volume.provisioned_bytes = rows[i].reported;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", rows[i].succeeds ? NULL : "Unsupported");
        assert_true(t_same(device.path, content, rows[i].succeeds ? SOURCE : DEVICE, DEVICE));
        down(&l);
    }
    t_device_close(&device);
}

TEST(a_file_system_is_refused)
{
    Decant__V1alpha1__AddedSpace space = DECANT__V1ALPHA1__ADDED_SPACE__INIT;
    struct local l;

    up(&l, "", 0);
    agent_start(&l.f);
    refused(&l, ask_added_space(&l, false, &space), DC_BAD_INPUT, "expected a BLOCK volume");
    down(&l);
}

int main(void)
{
    dc_rpc_init();
    const int failed = t_run_tests(NULL, NULL);

    dc_rpc_exit();
    return failed;
}
