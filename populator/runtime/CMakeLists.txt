# SPDX-License-Identifier: Apache-2.0
decant_room(runtime CONVERSION
    SOURCES ca.c caches.c due_queue.c kinds.c map.c outcome.c turn.c view.c work.c cert_rotation.c cert_secrets.c certs.c claim_data.c class_lookup.c condition.c controllers.c http.c ignored.c key_list.c leader.c
        metrics.c names.c new_claim.c private_storage.c program.c queue.c runtime.c schedule.c scheduled_snapshot.c settings.c storage_class.c
    LINK decant_base decant_web decant_net decant_kube decant_rpc PkgConfig::OPENSSL)
