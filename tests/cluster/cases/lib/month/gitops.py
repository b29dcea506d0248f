# SPDX-License-Identifier: Apache-2.0
"""Applies a team's manifests every few seconds."""
import contextlib
import threading

from commands import Failure


class GitOps:
    def __init__(self, apply):
        self.apply = apply
        self.syncing = threading.RLock()
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.repeat, daemon=True)

    def repeat(self):
        while not self.ended.wait(4):
            # A sync is denied while Decant has stopped the workload.
            with self.syncing, contextlib.suppress(Failure):
                self.apply()

    def start(self):
        self.apply()
        self.thread.start()

    def suspend(self):
        """Use the result in a `with` statement."""
        return self.syncing

    def stop(self):
        self.ended.set()
        self.thread.join()
