// SPDX-License-Identifier: Apache-2.0
/* sim/cdi.h - what the scenarios of DataVolumes and of DataImportCrons share. */
#pragma once
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"

#define NS       "app"
#define IMAGE    "http://images.example.org/disk.img"
#define HTTP     "{http: {url: '" IMAGE "'}}"
#define BLANK    "{blank: {}}"
#define CDI      "cdi.kubevirt.io/"
#define OF_DISK  "{pvc: {name: disk}}"
#define PROMPTLY (2 * SIM_SECOND)
#define HIDDEN   "decant-volumes"
/* Members of spec.storage. */
#define BLOCK "volumeMode: Block, accessModes: [ReadWriteOnce]"
#define SIZED BLOCK ", resources: {requests: {storage: 1Gi}}"

/* test_cdi.c gives each the controllers, their arguments and the neighbours. */
extern const struct sim_scenario datavolume_scenarios[], writer_scenarios[], source_scenarios[],
    kind_scenarios[], cron_scenarios[], version_scenarios[],
    agentless_scenarios[]; /* Each array ends with an entry without a name. */
#define SCENARIO(function) .name = #function, .run = function
/* The invariants of all scenarios. A scenario with its own check has to call this. */
void check_invariants(const struct sim_change *change);

/* Makes the run fail if the object is deleted (I15). Returns the object. */
const json_t *guard_object(const json_t *object);

const json_t *create_datavolume(const char *name, const char *source, const char *storage);
/* Creates a VM with one DataVolume of the same name. */
const json_t *create_machine(const char *name, const char *source, const char *storage,
                             bool runs);
const json_t *datavolume_of(const json_t *machine);
/* Creates and populates the DataVolume "disk", without faults. */
const json_t *prepare_disk(const char *content);
/* An event is sent only once, so a crash can lose it. */
void await_event(const json_t *object, const char *reason);
/* An empty, Available volume with the name "static". */
void create_static_volume(const char *class);
/* Creates a running pod that can write to the PVC. */
const json_t *create_writer(const char *claim);
/* Returns the PVC with the object's name, or NULL. */
const json_t *claim_of(const json_t *object);

/* These look at the latest version of the object. */
const char *text_at(const json_t *object, const char *path);
bool has_text(const json_t *object, const char *path, const char *text);
#define has_phase(object, phase) has_text((object), "status.phase", (phase))
/* `state` is, for example, "False/Error". The message has to contain `text`. */
bool has_condition(const json_t *object, const char *type, const char *state, const char *text);
bool holds_content(const json_t *object, const char *content);

/* --- cdi_importcrons.c --- */

#define ONCE "schedule: '', managedDataSource: os"
const json_t *prepare_cron(const char *spec);
const json_t *get_image(void);
void ask_for_poll(const json_t *cron);
const json_t *await_version(const json_t *cron, const char *version);
const json_t *publish_version(const json_t *cron, const char *version);
void check_images(const struct sim_change *change);
