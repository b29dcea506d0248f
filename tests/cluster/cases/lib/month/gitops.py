# SPDX-License-Identifier: Apache-2.0
"""Applies a team's manifests every few seconds, as Flux does."""
import contextlib
import threading

from commands import Failure, as_list


class GitOps:
    def __init__(self, user, render):
        self.user = user
        self.render = render
        self.syncing = threading.RLock()
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.repeat, daemon=True)

    def apply(self, *options):
        self.user.kubectl("apply", "--server-side", "--field-manager=gitops", *options, "-f", "-", stdin=as_list(self.render()))

    def repeat(self):
        while not self.ended.wait(4):
            # A sync is denied while Decant has stopped the workload.
            with self.syncing, contextlib.suppress(Failure):
                self.apply("--force-conflicts")

    def start(self):
        self.apply()
        self.thread.start()

    def suspend(self):
        """Use the result in a `with` statement."""
        return self.syncing

    def stop(self):
        self.ended.set()
        self.thread.join()
