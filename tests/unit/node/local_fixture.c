// SPDX-License-Identifier: Apache-2.0
/* local_fixture.c - the volume is a directory of the fixture. */
#include "local_fixture.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

void up(struct local *l, const void *body, size_t len)
{
    *l = (struct local){.reply = {.body = body, .len = len, .etag = "\"1\""}};
    l->web = t_server_start(&l->reply, 1);
    snprintf(l->url, sizeof l->url, "%s", t_server_url(l->web, "/x"));
    agent_setup(&l->f);
    snprintf(l->volume, sizeof l->volume, "%s/volume", l->f.dir);
    snprintf(l->file, sizeof l->file, "%s/disk.img", l->volume);
    assert_int_equal(mkdir(l->volume, 0755), 0);
    l->f.local = l->volume;
}

bool holds(const struct local *l, const char *pattern)
{
    char path[200];
    glob_t found;

    snprintf(path, sizeof path, "%s/%s", l->volume, pattern);
    const int rc = glob(path, 0, NULL, &found);
    globfree(&found);
    return rc == 0;
}

void down(struct local *l)
{
    agent_teardown(&l->f);
    t_server_stop(l->web);
    assert_int_equal(l->f.plugin.stages, 0); /* no driver was asked for anything */
}

struct fill_request *ask(struct local *l, const char *fill, int64_t generation, bool block)
{
    static char none[] = "";

    fill_request(&l->r, fill, generation, block, l->url);
    l->r.volume.driver = l->r.volume.volume_handle = l->r.volume.pv_name = none;
    l->r.volume.capacity_bytes = CAPACITY;
    return &l->r;
}

struct fill_request *archive(struct fill_request *r)
{
    r->msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    return r;
}

void refused(struct local *l, struct fill_request *r, enum dc_err_kind kind,
             const char *because)
{
    struct dc_err err = {0};

    assert_null(call_start(&l->f, r, &err));
    if (err.kind != kind || !strstr(err.msg, because))
        fail_msg("%s: %s", dc_err_name(err.kind), err.msg);
}

struct t_tar some_tar(void)
{
    struct t_tar t = {0};

    t_tar_add(&t, &(struct t_tar_entry){.name = "etc/", .type = '5', .mode = 0750, .uid = 7});
    t_tar_add(&t,
              &(struct t_tar_entry){
                  .name = "etc/motd", .text = "hello", .mode = 0640, .uid = 1234, .gid = 5678});
    /* A FIFO needs no privileges. */
    t_tar_add(&t, &(struct t_tar_entry){.name = "initctl", .type = '6'});
    t_tar_end(&t);
    return t;
}
