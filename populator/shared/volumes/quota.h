// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/quota.h - applies a namespace's storage limits where Kubernetes cannot.
 *
 * Kubernetes charges a PVC for the size and the StorageClass in its spec. It does not see that
 * a restore gets a larger PV or keeps the old one, or that a front class uses the storage of
 * the class behind it.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Returns the size of the largest PV that the PVC may get, which is at least its request.
 * Returns 0 while quotas or LimitRanges are not known.
 */
uint64_t dc_quota_get_max_size(struct dc_view *v, const json_t *claim);
/*
 * Whether the PVC may get a PV of this size. False while quotas or LimitRanges are not known.
 */
bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes);

/*
 * Checks an unbound PVC against the quotas of the real StorageClass to which its front class
 * delegates. Fails with DC_DENIED if it exceeds one, or DC_UNAVAILABLE if the quotas have not
 * been listed yet.
 */
int dc_check_front_quota(struct dc_view *v, const json_t *claim, struct dc_err *err);

/* Arrays of PVCs. Each may be NULL. */
struct dc_claim_changes {
    const json_t *created;
    const json_t *deleted[2];
};
/*
 * Fails with DC_PRECONDITION if the created PVCs together exceed what is left of one of the
 * ResourceQuotas in `quotas` after the deletions.
 */
int dc_check_quotas_for_changes(const json_t *quotas, const struct dc_claim_changes *changes,
                                struct dc_err *err);

/* --- Temporary PVCs --- */

/* How a new temporary PVC fits into what a namespace's other PVCs leave of its quotas. */
enum dc_quota_room {
    DC_QUOTA_UNLIMITED,
    DC_QUOTA_AMPLE,    /* All temporary PVCs together use at most half of that. */
    DC_QUOTA_TIGHT,    /* The PVC fits, or the quotas are not known yet. */
    DC_QUOTA_TAKEN,    /* It fits once other temporary PVCs have released their quota. */
    DC_QUOTA_EXCEEDED, /* It does not fit even then. */
};

/* Whether the namespace has a ResourceQuota, or that is not known yet. */
bool dc_may_have_quota(struct dc_view *v, const char *ns);

struct dc_temporary_usage {
    const char *ns;
    const json_t *claims; /* The temporary PVCs in the namespace. */
    json_t *totals;       /* An object, empty at first, that caches sums between calls. */
};
enum dc_quota_room dc_quota_find_room(struct dc_view *v, const struct dc_temporary_usage *usage,
                                      const json_t *claim);

/* --- PVs without a PVC --- */

/* Whether one of the ResourceQuotas limits the number or the size of PVCs like this one. */
bool dc_is_limited_by_quota(const json_t *quotas, const json_t *claim);

/* Returns a PVC that would use as much quota as the PV. */
json_t *dc_describe_as_claim(const json_t *volume);

/* Arrays of PVCs. */
struct dc_storage_usage {
    const json_t *existing, *planned;
    /* These stand for PVs that Kubernetes does not charge. */
    const json_t *uncharged;
};
struct dc_quota_excess {
    const char *class; /* The StorageClass that the limit is for, or NULL for all. */
    char text[300];
};
/*
 * Finds a limit on PVCs like `claim` that the usage exceeds. Skips those to which no uncharged
 * PV adds anything, because Kubernetes enforces them.
 */
bool dc_find_quota_excess(const json_t *quotas, const json_t *claim,
                          const struct dc_storage_usage *usage, struct dc_quota_excess *ret);

/*
 * Formats what the PVCs use, as in "persistentvolumeclaims=1,requests.storage=1024", in total
 * and for each StorageClass. The caller frees it.
 */
char *dc_format_quota_usage(const json_t *claims);
