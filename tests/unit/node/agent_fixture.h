// SPDX-License-Identifier: Apache-2.0
/*
 * agent_fixture.h - an agent, a CSI node plugin that can be told to fail, and a client, in one
 * process and one temporary directory. The plugin stages nothing, and publishes a plain
 * directory or a link to a block device. When it is unpublished, the image is kept as DIR/kept,
 * and it is published again if `lasting` is set.
 */
#pragma once
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/http_server.h"
#include "node/agent.h"

#define AGENT_DRIVER "fake.example" /* the name that the plugin reports */

struct plugin {
    struct dc_rpc_server *server;
    const char *device; /* NULL: a directory is published */
    char kept[128];
    bool lasting; /* the kept data is in the next published directory */
    /* Keep the whole directory, not only the image; once, unless `lasting` is set. */
    bool has_tree;
    _Atomic int stages, publishes, unpublishes, unstages; /* calls that succeeded     */
    _Atomic int fail_stage, fail_unstage; /* number of upcoming calls that fail */
    _Atomic bool hang_stage;              /* stage calls do not return */
    _Atomic int hanging;                  /* number of calls that are hanging */
    char secret[32];                      /* stage_secrets["key"], as staged last */
    _Atomic int staged, published;        /* number of volumes in each state */
    struct volumes { /* the volumes in each state; repeated calls change nothing */
        pthread_mutex_t lock;
        char *name[256];
    } are_staged, are_published;
};

struct agent_fixture {
    char dir[64], kubelet[96], state[96], endpoint[128];
    uint32_t stop_ms;   /* set before agent_start(); 0: 20 s */
    const char *http;   /* set before agent_start(); NULL: none is served */
    unsigned fills_max; /* the following are set before agent_start() too; see decant/agent.h */
    uint64_t bytes_per_s, connections;
    const char *local, *local_source, *local_image;
    bool local_lends, local_many;
    unsigned writers; /* 0: 2 */
    bool no_loopback; /* sources on this machine are refused, as by default */
    const enum dc_sandboxing *confinement; /* NULL: started as by libdecant */
    const char *confined_program;
    bool in_process; /* with neither of the above, use no child, as libdecant does by default */
    struct plugin plugin;
    struct dc_rpc_service services[2];
    struct dc_agent *agent;
    struct dc_rpc_client *client;
};

void agent_setup(struct agent_fixture *f); /* directories and the plugin */
void agent_start(struct agent_fixture *f); /* the agent and its client   */
void agent_stop(struct agent_fixture *f);
void plugin_up(struct agent_fixture *f);
void plugin_down(struct agent_fixture *f);
/* Simulates a volume that an earlier agent has staged. */
void plugin_has_staged(struct agent_fixture *f, const char *volume);
void agent_teardown(struct agent_fixture *f); /* asserts that nothing is attached or recorded */

/* A request for claim "ns/claim" of volume "vol-1"; url is borrowed. */
struct fill_request {
    Decant__V1alpha1__StartFillRequest msg;
    Decant__V1alpha1__Volume volume;
    Decant__V1alpha1__Source source;
    Decant__V1alpha1__HttpSource http;
};
void fill_request(struct fill_request *r, const char *fill_id, int64_t generation, bool block,
                  const char *url);

/* These calls return a reply to be freed, or NULL with the reason in *err. */
Decant__V1alpha1__FillStatus *call_start(struct agent_fixture *f, struct fill_request *r,
                                         struct dc_err *err);
Decant__V1alpha1__FillStatus *call_cancel(struct agent_fixture *f, const char *fill_id,
                                          int64_t generation, struct dc_err *err);
enum dc_err_kind call_release(struct agent_fixture *f, const char *fill_id);
/* Returns the fill's status from ListFills, to be freed, or NULL if it is not listed. */
Decant__V1alpha1__FillStatus *call_list_one(struct agent_fixture *f, const char *fill_id);
void free_status(Decant__V1alpha1__FillStatus *status);

/* Waits until the job has ended, and returns its status from ListFills, to be freed. */
Decant__V1alpha1__FillStatus *await_end(struct agent_fixture *f, const char *fill_id);
/* Returns the status of an export, to be freed with free_export(). */
Decant__V1alpha1__ExportStatus *get_export(struct agent_fixture *f, const char *export_id);
void free_export(Decant__V1alpha1__ExportStatus *status);
/*
 * begin_fill() asserts that StartFill succeeds. expect_end() asserts the fill's reason, or
 * success for NULL.
 */
void begin_fill(struct agent_fixture *f, struct fill_request *r);
void expect_end(struct agent_fixture *f, const char *fill_id, const char *reason);
/* Wait up to a minute for the job to be in the phase. */
void wait_phase(struct agent_fixture *f, const char *fill_id,
                Decant__V1alpha1__FillPhase phase);

/* --- Fill "fill-1" from a web server, after an earlier try --- */

#define RESUME_ETAG     "\"1\""    /* of the image */
#define RESUME_CAPACITY (8u << 20) /* of the claim */

struct resume_fixture {
    struct agent_fixture f;
    struct fill_request r;
    struct t_reply reply[2]; /* to the first request, and to all others */
    struct t_server *web;
    char url[512], record[160], progress[160]; /* of the journal */
};

/* Sets up the plugin with lasting directories, and replies that contain the image. */
void resume_setup(struct resume_fixture *w, const char *image, size_t len);
/* The URL's query contains the secret "hush-hush". */
void resume_serve(struct resume_fixture *w);
void resume_begin(struct resume_fixture *w, int64_t generation, bool block);
/* Returns the start of the first Range from request i on, or 0 if there is none. */
size_t resume_asked(struct resume_fixture *w, size_t i);
void resume_teardown(struct resume_fixture *w);

void write_file(const char *path, const void *bytes, size_t len);
bool there(const char *path);
bool soon_there(const char *path); /* within 10 s */
