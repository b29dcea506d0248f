// SPDX-License-Identifier: Apache-2.0
/* kube/watch_priv.h - the internal state of a watch, shared by watch.c and watch_stream.c. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "kube/line_splitter.h"
#include "kube/transport.h"
#include "kube/watch.h"

enum dc_kube_watch_state { WATCH_LIST, WATCH_STREAM, WATCH_CHECK, WATCH_BACKOFF };

struct dc_kube_watch {
    struct dc_kube *kube;
    struct dc_kube_transport *transport;
    struct dc_kube_cache *cache;
    struct dc_kube_watch_events events;
    /* The LIST request, whose strings are owned by the next three fields. */
    struct dc_kube_request list;
    char *ns, *label_selector, *field_selector;
    uint32_t stall_ms;

    enum dc_kube_watch_state state;
    enum dc_kube_watch_state after_backoff;
    bool optional, absent; /* Whether the kind's CRD may be missing, and whether it is. */
    bool crd_deleted; /* The kind's CRD was deleted; see dc_kube_watch_mark_crd_deleted(). */
    bool synced, trims, packs;
    struct dc_kube_reader reader;
    unsigned failures; /* Consecutive failures, which determine the backoff. */
    unsigned refused;  /* Consecutive watch requests that the server refused. */
    char *version;     /* The last resourceVersion seen. */
    struct dc_loop_timer backoff_timer;

    struct dc_kube_call *call; /* The pending request in WATCH_LIST and WATCH_CHECK. */

    uint32_t page;  /* The configured page size. list.limit is that of the current attempt. */
    unsigned pages; /* Pages of the current list received so far. */
    uint64_t listing_ns; /* When the current list started. */
    bool expired;        /* The last response said that the continue token has expired. */
    /* A detected etcd restore that has yet to be reported, or DC_OK. */
    struct dc_err etcd_restore;

    /*
     * The open watch request, in WATCH_STREAM or during a slow list. The following fields
     * belong to it.
     */
    struct dc_http_req *req;
    struct dc_kube_lines lines;
    int status;
    bool full; /* The buffer is full, and the transfer is paused until dc_http_resume(). */
    uint32_t retry_after_s;
    uint64_t opened_ns, last_data_ns, closed_ns;
    struct dc_loop_timer read_timer, stall_timer;

    /* For dc_kube_watch_catch_up(). Times are from dc_clock_ms(). */
    struct {
        uint64_t wanted_ms, reached_ms;
        uint64_t check_ms; /* When the last check was sent. */
        char *target;      /* The server's resourceVersion in that check, or NULL. */
        bool is_short;     /* The open request has a short timeout. */
        bool has_advanced; /* That request has changed `version`. */
    } catch_up;

    struct dc_kube_watch_stats stats;
};

/*
 * Enter the next state, once the current one has finished. This is the only function that makes
 * a transition. Defined in watch.c.
 */
void dc_kube_watch_enter(struct dc_kube_watch *w, enum dc_kube_watch_state next);
/* Report the error, back off, and then enter the state `after`. */
void dc_kube_watch_back_off(struct dc_kube_watch *w, enum dc_kube_watch_state after,
                            const struct dc_err *why);
void dc_kube_watch_report_error(struct dc_kube_watch *w, const struct dc_err *err);
/* Discard the list being loaded, report the error, and list again after a backoff. */
void dc_kube_watch_abandon_list(struct dc_kube_watch *w, const struct dc_err *why);
/* Remember the resourceVersion of an object or list, if it has one. */
void dc_kube_watch_record_version(struct dc_kube_watch *w, const json_t *object);

/* Record that all changes before `since_ms` have been reported. */
void dc_kube_watch_mark_current(struct dc_kube_watch *w, uint64_t since_ms);
/* Call dc_kube_watch_mark_current() if the watch has reached the version of its last check. */
void dc_kube_watch_compare_target(struct dc_kube_watch *w);

/* Defined in watch_stream.c. */
void dc_kube_stream_init(struct dc_kube_watch *w);
void dc_kube_stream_open(struct dc_kube_watch *w);
/* Cancel the watch request, if any, and stop its timers. */
void dc_kube_stream_close(struct dc_kube_watch *w);
