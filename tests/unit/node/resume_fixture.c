// SPDX-License-Identifier: Apache-2.0
/* resume_fixture.c - fill "fill-1" from a web server, after an earlier try: see agent_fixture.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent_fixture.h"
#include "base/num.h"

void resume_setup(struct resume_fixture *w, const char *image, size_t len)
{
    *w = (struct resume_fixture){0};
    for (size_t i = 0; i < DC_LEN(w->reply); i++)
        w->reply[i] = (struct t_reply){.body = image, .len = len, .etag = RESUME_ETAG};
    agent_setup(&w->f);
    w->f.plugin.lasting = true;
    snprintf(w->record, sizeof w->record, "%s/fill-1.json", w->f.state);
    snprintf(w->progress, sizeof w->progress, "%s/fill-1.progress", w->f.state);
    assert_int_equal(mkdir(w->f.state, 0700), 0);
}

void resume_serve(struct resume_fixture *w)
{
    w->web = t_server_start(w->reply, DC_LEN(w->reply));
    snprintf(w->url, sizeof w->url, "%s", t_server_url(w->web, "/disk.raw?sig=hush-hush"));
}

void resume_begin(struct resume_fixture *w, int64_t generation, bool block)
{
    fill_request(&w->r, "fill-1", generation, block, w->url);
    w->r.volume.capacity_bytes = RESUME_CAPACITY;
    begin_fill(&w->f, &w->r);
}

size_t resume_asked(struct resume_fixture *w, size_t i)
{
    static const char key[] = "\nRange: bytes=";

    for (; i < t_server_requests(w->web); i++) {
        const char *range = strstr(t_server_request(w->web, i), key);

        if (range)
            return strtoul(range + strlen(key), NULL, 10);
    }
    return 0;
}

void resume_teardown(struct resume_fixture *w)
{
    agent_teardown(&w->f);
    if (w->web)
        t_server_stop(w->web);
}
