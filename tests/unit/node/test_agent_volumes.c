// SPDX-License-Identifier: Apache-2.0
/* test_agent_volumes.c - a worker with a volume for each of several fills. */
#include "agent_fixture.h"
#include "lib/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"

#define CAPACITY (8u << 20)

struct scene {
    struct agent_fixture f;
    char dir[96];
};

static void up(struct scene *s)
{
    *s = (struct scene){0};
    agent_setup(&s->f);
    snprintf(s->dir, sizeof s->dir, "%s/volumes", s->f.dir);
    assert_int_equal(mkdir(s->dir, 0755), 0);
    s->f.local = s->dir;
    s->f.local_many = true;
    agent_start(&s->f);
}

static void add_volume(const struct scene *s, const char *fill)
{
    char path[160];

    snprintf(path, sizeof path, "%s/%s", s->dir, fill);
    assert_int_equal(mkdir(path, 0755), 0);
}

/* An empty disk, as large as the volume has room for. */
static struct fill_request *ask(struct fill_request *r, const char *fill, bool block)
{
    static Decant__V1alpha1__BlankSource blank = DECANT__V1ALPHA1__BLANK_SOURCE__INIT;
    static char none[] = "";

    fill_request(r, fill, 1, block, "");
    r->volume.driver = r->volume.volume_handle = r->volume.pv_name = none;
    r->volume.capacity_bytes = CAPACITY;
    r->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_BLANK;
    r->source.blank = &blank;
    return r;
}

static void refused(struct scene *s, const char *fill, bool block, enum dc_err_kind kind,
                    const char *because)
{
    struct fill_request r;
    struct dc_err err = {0};

    assert_null(call_start(&s->f, ask(&r, fill, block), &err));
    if (err.kind != kind || !strstr(err.msg, because))
        fail_msg("%s: %s", dc_err_name(err.kind), err.msg);
}

TEST(worker_populates_a_separate_volume_for_each_fill)
{
    static const char *const fills[] = {"fill-1", "fill-2"};
    struct fill_request r;
    struct scene s;
    struct stat st;
    char path[160];

    up(&s);
    for (size_t i = 0; i < DC_LEN(fills); i++) {
        add_volume(&s, fills[i]);
        begin_fill(&s.f, ask(&r, fills[i], false));
    }
    for (size_t i = 0; i < DC_LEN(fills); i++) {
        expect_end(&s.f, fills[i], NULL);
        snprintf(path, sizeof path, "%s/%s/disk.img", s.dir, fills[i]);
        assert_int_equal(stat(path, &st), 0);
        assert_true(st.st_size > CAPACITY / 2);
        assert_int_equal(call_release(&s.f, fills[i]), DC_OK);
    }
    snprintf(path, sizeof path, "%s/disk.img", s.dir);
    assert_int_equal(stat(path, &st), -1);
    assert_false(dc_agent_over(s.f.agent));
    agent_teardown(&s.f);
}

TEST(invalid_requests_are_refused)
{
    struct scene s;

    up(&s);
    add_volume(&s, "fill-1");
    refused(&s, "fill-1", true, DC_BAD_INPUT, "is a directory");
    refused(&s, "fill-2", false, DC_EXISTS, "no volume for fill fill-2");
    refused(&s, "..", false, DC_BAD_INPUT, "fill_id");
    agent_teardown(&s.f);
}

/* These options are a fixed fill, a clone source, and serving the volume. */
TEST(single_volume_options_are_refused)
{
    struct scene s;

    up(&s);
    for (int i = 0; i < 3; i++) {
        const struct dc_agent_config config = {.node_name = "n",
                                               .endpoint = s.f.endpoint,
                                               .state_dir = s.f.state,
                                               .local_volume = s.dir,
                                               .local_many = true,
                                               .local_fill = i == 0 ? "fill-1" : NULL,
                                               .local_source = i == 1 ? s.dir : NULL,
                                               .local_lends = i == 2};
        struct dc_agent *agent = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
    agent_teardown(&s.f);
}

int main(void)
{
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
