// SPDX-License-Identifier: Apache-2.0
/*
 * csi/fake_plugin.h - a fake CSI node plugin that runs in its own process and follows a test's
 * script.
 *
 * Each line of STATE/script describes a call or a property:
 *
 *   name NAME          the name in GetPluginInfo, instead of that of the plugin's directory
 *   traits no-stage    omit the capability STAGE_UNSTAGE_VOLUME
 *   device PATH        publish this block device instead of a directory
 *   probe starting...  report "not ready" once for each word, and add "r" to STATE/calls
 *   stage WORD...      one word for each call, then "ok"; likewise publish, unpublish, unstage:
 *     ok               do the work, and report success
 *     ABORTED, ...     do nothing, and fail with that status
 *     nothing          do nothing, but report success
 *     wrong            publish a regular file, and report success
 *     slow             take half a second
 *     hang             do not respond while the caller waits
 *     die              exit without a response; a new process takes over
 *   With the prefix "did-", do the work first. "did-hang" does it after the caller gives up.
 *
 * The plugin appends a letter to STATE/calls when a call arrives: s (stage), p (publish), u
 * (unpublish) or t (unstage). A "!" before it means that the caller broke a rule: the call is
 * out of order, the target has no parent directory, or the path belongs to another volume.
 * STATE also records what is staged and published, so that this survives a restart.
 */
#pragma once
#include <sys/types.h>

#include "attach/attach.h"

#define FAKE_NAME "vendor.example"

struct fake {
    char dir[64], kubelet[96], state[96];
    char calls[256]; /* The buffer that fake_calls() returns. */
    pid_t pid;
};

/* Creates the directories, and starts the plugin with this script, which may be empty. */
void fake_open(struct fake *f, const char *script);
/* Starts or restarts the plugin, and waits until it responds. */
void fake_run(struct fake *f);
/* Kills the plugin with SIGKILL. */
void fake_kill(struct fake *f);
/* Stops the plugin, asserts that nothing of a volume remains, and removes the directories. */
void fake_close(struct fake *f);
/* Returns the letters of the calls so far. The result is valid until the next call. */
const char *fake_calls(struct fake *f);
/* Fails if a mount, a directory of the agent or a staged volume remains. */
void fake_assert_clean(const struct fake *f);
