// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/http_server.h - a web server that misbehaves on request. It runs in the test's
 * process.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct t_server;

/* One response. A script's responses are sent in order, and the last one repeats. */
struct t_reply {
    int status;          /* 0 means 200, or 206 for a range request. */
    const char *headers; /* Additional header lines, each ending with "\r\n". */
    const void *body;    /* The whole file, from which ranges are served. */
    size_t len;
    const char *etag; /* Includes the quotes. If-Range has to match this or the date. */
    const char *last_modified, *date;
    bool ignore_range;  /* Always send the whole file. */
    bool deaf;          /* Send the range even if If-Range does not match. */
    size_t part_max;    /* The largest range to send, or 0 for no limit. */
    bool no_length;     /* Omit Content-Length, and close the connection after the body. */
    bool chunked;       /* Use chunked encoding instead of Content-Length. */
    size_t more_length; /* Added to Content-Length, but never sent. */
    size_t wrong_range; /* Added to the first byte in Content-Range. */
    size_t wrong_total; /* Added to the total size in Content-Range. */
    bool cut;           /* Close the connection after `cut_after` bytes of the body. */
    size_t cut_after;
    bool stall; /* Send nothing after `stall_after` bytes of the body. */
    size_t stall_after;
    bool silent;       /* Close the connection without a response. */
    size_t cut_head;   /* Close the connection after this many header bytes, unless 0. */
    size_t fragment;   /* The most bytes in one send(), or 0 for no limit. */
    unsigned pace_ms;  /* The pause after each send(). */
    unsigned delay_ms; /* The pause before the headers. */
    /*
     * Unless 0, wait for t_server_go() after this many bytes, counting all connections and
     * including headers. Applies only in the first response of a script.
     */
    size_t hold_after;
    /*
     * Unless NULL, requests that match this fnmatch(3) pattern get 404, and are not counted. Applies only
     * in the first response of a script.
     */
    const char *missing;
    /*
     * Unless NULL, this response answers all requests that match this fnmatch(3) pattern, whatever their
     * order. The first match applies.
     */
    const char *for_requests;
};

/* Aborts the test on failure. The script must stay valid until t_server_stop(). */
struct t_server *t_server_start(const struct t_reply *script, size_t n);
void t_server_stop(struct t_server *s);
/* Ends the wait that hold_after causes, permanently. */
void t_server_go(struct t_server *s);
/* Imitates a restart: until t_server_return(), connections are closed without a response. */
void t_server_leave(struct t_server *s);
void t_server_return(struct t_server *s);

/* Returns "http://127.0.0.1:PORT" plus the path. It is valid until the next call. */
const char *t_server_url(struct t_server *s, const char *path);
/* Return the number of requests so far, and the headers of request i or NULL. */
size_t t_server_requests(struct t_server *s);
const char *t_server_request(struct t_server *s, size_t i);
/* Returns the most requests that have been waiting for `delay_ms` at the same time. */
size_t t_server_most_delayed(struct t_server *s);
size_t t_server_connections(struct t_server *s); /* since the start */
uint64_t t_server_sent(struct t_server *s);      /* In bytes, including headers. */
