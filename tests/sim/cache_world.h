// SPDX-License-Identifier: Apache-2.0
/* sim/cache_world.h - what the scenarios of the cache share. */
#pragma once
#include "shared/volumes/cache_pvc.h"
#include "sim/claims_world.h"

#define BLOCK      "volumeMode: Block"
#define SIZE(size) "resources: {requests: {storage: " size "}}"
#define LATE       "storageClassName: late"

#define each_cache_claim(claim, role)     \
    sim_each (claim, DC_KUBE_PVC, HIDDEN) \
        if (dc_cache_role_of(claim, HIDDEN) == (role))

const json_t *create_cached(const char *ns, const char *name, const char *url, unsigned spares);
/* As the scheduler leaves it, in the class that waits for that. */
const json_t *create_on_node(const char *name, const json_t *import, unsigned number);
const json_t *volume_of(const json_t *claim);
const json_t *find_cached(const char *import);
/* Those that can be taken. */
size_t count_spares(const char *content);
bool has_state(const json_t *import, const char *state);
/* A fault may make a fill begin again; a calm run is exact. */
void assert_fills(const char *url, unsigned n);
/* Events get no faults, but a crash loses those that were not sent. */
void await_event(const json_t *object, const char *reason);
void assert_metric(const char *line);
/* An Import whose cache is filled by its first claim, without faults. */
const json_t *prepare_cache(unsigned spares, const char *more);
const json_t *use_image(const char *ns, const char *image, const char *name, const char *more);

/* cache_spares.c */
bool refuse_spares_of_app(const struct sim_request *request, struct sim_reply *ret);
void go_on_beside_refused_spares(void);
void take_spares(void);
void take_spare_of_node(void);
void doubt_spare_until_all_agents_answer(void);
void replace_marked_spare_once(void);
void lose_spare_while_taking(void);
void drop_spares_of_old_version(void);

/* cache_nodes.c */
void spread_over_nodes(void);
void follow_scheduler(void);
void spread_spares(void);
void place_claims_with_spares(void);
void prefer_node_of_spare(void);
void lose_local_copy(void);
void copy_without_room(void);

/* cache_room.c */
void lift_refusals(void);
bool serve_quota(const struct sim_request *request, struct sim_reply *ret);
void give_up_under_quota(void);
void yield_to_quota(void);
void give_up_after_refusals(void);
void yield_to_full_storage(void);

/* cache_proofs.c */
void tell_variants_apart(void);
void keep_cache_from_successor(void);
void find_damage_in_copy(void);
void find_damage_in_local_copy(void);
void share_listings(void);

/* cache_clones.c */
void take_spare_of_clone(void);
void withdraw_grant_in_copy(void);
void notice_written_origin(void);
void keep_expansion_of_spare(void);
void spare_golden_image(void);
void spare_snapshot_of_datasource(void);
