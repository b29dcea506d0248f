// SPDX-License-Identifier: Apache-2.0
/* sim/etcd.h - a backup and restore of the simulated API server. */
#pragma once

/*
 * Back up all objects, and restore them while the controller is stopped. Storage and agents
 * keep their state. Pods that are not in the backup end, and those that return start afresh.
 * New resource versions keep rising, as after `etcdutl snapshot restore --bump-revision`.
 */
void sim_save_etcd(void);
void sim_restore_etcd(void);
