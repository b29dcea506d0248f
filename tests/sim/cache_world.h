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
/* Creates a WaitForFirstConsumer PVC for which the scheduler has selected this node. */
const json_t *create_on_node(const char *name, const json_t *import, unsigned number);
const json_t *volume_of(const json_t *claim);
const json_t *find_cached(const char *import);
/* Counts the available spares. */
size_t count_spares(const char *content);
bool has_state(const json_t *import, const char *state);
/* The count is exact only in a calm run, because a fault may restart a fill. */
void assert_fills(const char *url, unsigned n);
/* Events get no faults, but a crash loses the unsent ones. */
void await_event(const json_t *object, const char *reason);
void assert_metric(const char *line);
/* Creates an Import and populates its cache through a first PVC, without faults. */
const json_t *prepare_cache(unsigned spares, const char *more);
const json_t *use_image(const char *ns, const char *image, const char *name, const char *more);

/* cache_spares.c */
bool refuse_spares_of_app(const struct sim_request *request, struct sim_reply *ret);
void keep_caching_when_spares_are_rejected(void);
void bind_spares_to_new_pvcs(void);
void take_spare_of_node(void);
void use_no_spare_until_all_agents_respond(void);
void replace_marked_spare_once(void);
void lose_spare_while_taking(void);
void drop_spares_of_old_version(void);

/* cache_nodes.c */
void spread_cached_volumes_over_nodes(void);
void use_cache_on_the_node_that_the_scheduler_chose(void);
void spread_spares_over_nodes(void);
void place_claims_with_spares(void);
void prefer_node_of_spare(void);
void recover_from_a_lost_local_copy(void);
void copy_from_another_node_when_the_cache_is_full(void);

/* cache_room.c */
void lift_refusals(void);
bool serve_quota(const struct sim_request *request, struct sim_reply *ret);
void give_up_caching_under_a_quota(void);
void evict_cache_when_a_pvc_hits_the_quota(void);
void give_up_caching_after_repeated_rejections(void);
void evict_cache_when_the_storage_is_full(void);

/* cache_proofs.c */
void cache_variants_of_a_source_separately(void);
void hide_cache_from_a_recreated_namespace(void);
void find_damage_in_copy(void);
void find_damage_in_local_copy(void);
void share_file_listings_between_pvcs(void);

/* cache_clones.c */
void take_spare_of_clone(void);
void withdraw_reference_grant_during_the_copy(void);
void discard_cache_after_its_source_pvc_is_written(void);
void discard_cache_of_a_pvc_after_a_restart(void);
void discard_cache_of_a_pvc_after_a_relist(void);
void discard_cache_of_a_pvc_after_late_events(void);
void keep_cache_of_a_snapshot_after_a_restart(void);
void keep_expansion_of_spare(void);
void keep_spares_of_a_golden_image(void);
void keep_spares_of_a_datasource_snapshot(void);
