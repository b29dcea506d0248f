// SPDX-License-Identifier: Apache-2.0
/* shared/worker_pod/mount_paths.h - paths that worker pods and reader pods share. */
#pragma once

#define DC_POD_TLS_DIR "/etc/decant/tls"
/* Where the source PVC appears, in Block and in Filesystem mode. */
#define DC_POD_SOURCE_BLOCK "/dev/decant-source"
#define DC_POD_SOURCE_PATH  "/source"
