// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/agent.h - simulates decant-node's service Fills (proto/decant.proto), on the
 * agents of "node-1" and "node-2" and in each running worker pod.
 *
 * To use it, add neighbours/agent.c to SOURCES, and dc_rpc_client_new, dc_rpc_client_free,
 * dc_rpc_async_start, dc_rpc_async_cancel and dc_rpc_async_free to WRAP.
 *
 * The run fails if two fills write one volume (I2), or if a fill overwrites data (I3).
 */
#pragma once
#include "proto/decant.pb-c.h"
#include "sim/neighbours/agent_identity.h"
#include "sim/sim.h"

extern const struct sim_neighbour sim_agent;

/* The content of a volume during a fill, and after a failed one. */
#define SIM_PARTIAL "partial"

/* What is served at a URL or as an image. It may be changed at any time. */
struct sim_source {
    const char *content; /* Also serves as the validator. Defaults to the URL. */
    uint64_t bytes;      /* Defaults to 1 MiB. */
    uint64_t files;      /* The number of files that a probe lists. */
    uint64_t fill_ms;    /* Defaults to 3 s. */
    uint64_t probe_ms;   /* The duration of a probe. */
    int http_status;     /* Unless 0, the status of every response. */
    bool wrong_checksum;
    const char *variant; /* As in ProbeSourceResponse, or NULL. */
    const char *digest;  /* The digest that fills report, or NULL. */
    bool unversioned;    /* probes find no version: see ProbeSourceResponse */
    /* FillStatus.labels. If set, the node pulls the image, so only probes get http_status. */
    const char *labels;
    unsigned probes, fills; /* The numbers started so far. */
    /* The files are in archives, and reading those may reveal an invalid name. */
    bool has_layers, has_bad_name;
    unsigned layer_reads; /* How often probes have read the layers. */
};
struct sim_source *sim_source(const char *url);

unsigned sim_probes_on(const char *node);

/* Sends this content to the Upload as soon as a fill waits for it. */
void sim_send_upload(const char *ns, const char *name, const char *content);

/* While the agent's pod is not ready, its fills continue but calls to it fail. */
void sim_set_agent_ready(const char *node, bool ready);
/* Breaks the agent's calls, and fails its fills with AgentRestarted. */
void sim_restart_agent(const char *node);
/* Without a sandbox, agents refuse probes, calls to buckets, and fills that have a volume. */
void sim_set_agents_sandboxed(bool are);
/* Makes all agents behave like version 0.1, whose errors have no structured fields. */
void sim_use_released_agents(void);
/*
 * For the rest of the run, a volume that has data or is missing does not fail the run. Agents
 * treat it as real ones do (see fill_target.h), and the scenario checks the outcome.
 */
void sim_allow_used_volumes(void);
/* Makes each fill run out of space if its volume is smaller than this. */
void sim_set_needed_bytes(uint64_t bytes);
/* Counts the fills that write, wait for an upload, or serve a volume to another node. */
size_t sim_running_fills(void);
bool sim_is_being_written(const char *handle);
/* Makes each writing fill report that it has read back this many more bytes. */
void sim_advance_fills(uint64_t bytes);

struct sim_call {
    const char *node;
    const json_t *pod; /* The agent's or the worker's pod. */
    const char *method;
    const ProtobufCMessage *request;
    const ProtobufCMessage *reply; /* see sim_answer() */
    struct dc_err err;
};
/*
 * `serve` gets each call first, and returns true if it has called sim_answer() or set
 * call->err. Unknown methods return UNIMPLEMENTED. Faults are injected into all methods except
 * ProbeSource, ListFills and WatchFills.
 */
void sim_serve_calls(bool (*serve)(struct sim_call *call));
/* `watch` sees each call before it is served. */
void sim_watch_calls(void (*watch)(const struct sim_call *call));
void sim_answer(struct sim_call *call, const ProtobufCMessage *reply); /* Copies the reply. */
/* Sends the status on the WatchFills streams of the pod with this UID. */
void sim_announce_job(const char *pod, Decant__V1alpha1__FillStatus *status);
/*
 * Sends the question, unless it is NULL, on an open WatchConnections stream. Returns false if
 * there is none. The scenario has to serve AnswerConnection.
 */
bool sim_ask_about_connection(const Decant__V1alpha1__ConnectionQuestion *question);
