// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/agent.h - decant-node as the controller sees it: the service Fills of proto/decant.proto, on the agents
 * of "node-1" and "node-2" and in each worker pod that runs.
 *
 * A program that uses it has neighbours/agent.c among its SOURCES and WRAPs dc_rpc_client_new,
 * dc_rpc_client_free, dc_rpc_async_start, dc_rpc_async_cancel and dc_rpc_async_free.
 * It fails the run when two fills write one volume (I2), or when a fill writes a volume that holds somebody's data (I3).
 */
#pragma once
#include "proto/decant.pb-c.h"
#include "sim/sim.h"

extern const struct sim_neighbour sim_agent;

/* What is on a volume while it is filled, and after a fill that did not end well. */
#define SIM_PARTIAL "partial"

/* What is served at a URL or as an image. It may be changed at any time. */
struct sim_source {
    const char *content; /* also its validator; at first the URL */
    uint64_t bytes;      /* at first 1 MiB                       */
    uint64_t files;      /* that a probe lists */
    uint64_t fill_ms;    /* at first 3 s                         */
    uint64_t probe_ms;   /* how long the answer to a probe takes */
    int http_status;     /* not 0: the answer to every request   */
    bool wrong_checksum;
    const char *variant; /* as in ProbeSourceResponse; NULL: none */
    const char *digest;  /* that its fills report; NULL: none */
    bool unversioned;    /* probes find no version: see ProbeSourceResponse */
    const char *
        labels; /* FillStatus.labels; not NULL: only probes get http_status, as the node pulls it */
    unsigned probes, fills;        /* how many have begun */
    bool has_layers, has_bad_name; /* files in archives, and what shows when those are read */
    unsigned layer_reads;          /* by probes */
};
struct sim_source *sim_source(const char *url);

unsigned sim_probes_on(const char *node);

/* Somebody sends this to the Upload, as soon as a fill waits for it. */
void sim_send_upload(const char *ns, const char *name, const char *content);

/* The agent's pod is ready or not; its fills go on, but no call reaches it. */
void sim_set_agent_ready(const char *node, bool ready);
/* Its calls break, and its fills fail with AgentRestarted. */
void sim_restart_agent(const char *node);
/* Pods of the bundle "plugin" on both nodes. They answer once ns has the agents' Secret. */
void sim_create_bundle(const char *ns);
/* All are those of version 0.1 from now on: their errors have no fields. */
void sim_use_released_agents(void);
/*
 * For the rest of the run, a volume that has data or is missing does not fail the run. Agents
 * treat it as real ones do (see fill_target.h), and the scenario checks the outcome.
 */
void sim_allow_used_volumes(void);
/* Fills that write, or wait for an upload, or serve a volume to another node. */
size_t sim_running_fills(void);
bool sim_is_being_written(const char *handle);
/* Each fill that writes reports that it has read back so many more bytes. */
void sim_advance_fills(uint64_t bytes);

struct sim_call {
    const char *node;
    const json_t *pod; /* of the agent or the worker */
    const char *method;
    const ProtobufCMessage *request;
    const ProtobufCMessage *reply; /* see sim_answer() */
    struct dc_err err;
};
/*
 * Asked first, for each call that arrives. True: it has called sim_answer(), or dc_fail() on call->err. Methods that
 * nobody knows are UNIMPLEMENTED. Faults are drawn for all methods but ProbeSource, ListFills and WatchFills.
 */
void sim_serve_calls(bool (*serve)(struct sim_call *call));
/* Sees each call before that. */
void sim_watch_calls(void (*watch)(const struct sim_call *call));
void sim_answer(struct sim_call *call, const ProtobufCMessage *reply); /* copies it */
