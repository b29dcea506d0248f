# SPDX-License-Identifier: Apache-2.0
"""The team that runs the replicated etcd of etcd.sh, whose client writes throughout the month.

The last release stops all replicas together, so this team moves and backs up its volumes only after the upgrade.
"""
import contextlib
import json

from commands import REPO, Process, eventually, expect, insist, run
from ledger import Ledger, Point, expect_rows
from team import ACCESS, ON_REQUEST, Team
from vendors import VENDORS

HISTORY = REPO / "tests/cluster/cases/lib/etcd-history"
REPLICAS = ["db-0", "db-1", "db-2"]


class ClientLedger(Ledger):
    """The client numbers its rows, and logs those that are acknowledged."""

    def __init__(self, team):
        super().__init__(None)
        self.team = team

    def read_acknowledged(self):
        lines = self.team.kubectl("logs", "client").split("\n")[:-1]
        return {int(line.removeprefix("row ")) for line in lines if line.startswith("row ")}

    def get_next_row(self):
        return max(self.read_acknowledged(), default=0) + 1


class Registry(Team):
    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.ledger = ClientLedger(self)
        self.next_classes = self.random.sample(sorted(VENDORS), len(VENDORS))
        self.backup = None

    # --- Checks ---

    def ask(self, service, method, **request):
        return json.loads(self.kubectl("exec", "client", "--", "curl", "-sf", "-m", "20", f"{service}:2379/v3/kv/{method}",
                                       "-d", json.dumps(request)))

    def list_rows(self, replica):
        """A serializable read is answered from the replica's own data."""
        return {int(item["key"]) for item in self.ask(replica, "range", key="AA==", range_end="AA==", serializable=True).get("kvs", [])}

    def await_row(self):
        row = eventually(self.ledger.get_next_row)
        eventually(lambda: expect(self.ledger.get_next_row() > row, "etcd acknowledges no rows"))

    def read_rows(self, replica, latest):
        """Waits until the replica has caught up with the row `latest`."""
        def read():
            present = self.list_rows(replica)
            expect(max(present, default=0) >= latest, f"{replica} has not caught up")
            return present

        return eventually(read)

    def check_rows(self):
        self.await_row()
        required = self.ledger.get_required()
        for replica in REPLICAS:
            expect_rows(required, self.read_rows(replica, max(required)), f"in {replica}")

    def check_evening(self):
        self.check_rows()

    def check_history(self, history, stops, extra_stops=0):
        run(HISTORY, "check", history, stops, stops + extra_stops)

    @contextlib.contextmanager
    def record_history(self):
        """Yields the history's file."""
        history = self.operations.work / self.make_name("history")
        history.touch()

        def check_begun():
            self.check_history(history, 0)
            expect("row " in history.read_text(), "the history has no rows")

        with Process([HISTORY, "record", history, self.namespace], self.kubeconfig) as recorder:
            try:
                eventually(check_begun)
                yield history
            finally:
                recorder.child.terminate()
                insist(recorder.ends_within(60), "the recorder of the history hangs")

    def run_rolling(self, *arguments):
        """Each replica stops exactly once. If an incident has made the command fail, its repetition may stop them again."""
        with self.record_history() as history:
            failures = self.failed_commands
            result = self.decant(*arguments)
            eventually(lambda: self.check_history(history, 1, self.failed_commands - failures), timeout=120)
        return result

    # --- A day's work ---

    def begin(self):
        """node_month has created the database."""
        self.check_rows()

    def plan_days(self, days):
        tasks = iter([self.move, self.back_up, self.move, self.restore])
        return [day and next(tasks) for day in self.spread_over_days([[True]] * 4, days)]

    def move(self):
        """A worker pod copies the files from local-path, and between two bundles."""
        storage_class = self.next_classes.pop()
        self.run_rolling("move", "statefulset/db", "--storage-class", storage_class, "--stop", "--accept-loss", "MetadataNotPreserved")
        self.check_class([f"data-{replica}" for replica in REPLICAS], storage_class)

    def back_up(self):
        self.decant("schedule", "statefulset/db", *ON_REQUEST, "--stop", "--rolling", "--to", self.get_bucket_url("db"), *ACCESS)
        rows = self.ledger.get_required()
        self.backup = Point(self.run_rolling("backup", "db")["name"], rows, self.ledger.get_next_row())

    def restore(self):
        """A restore stops all replicas together."""
        begun = self.ledger.get_next_row()
        self.decant("restore", f"backup/{self.backup.name}", "--stop")
        ended = self.ledger.get_next_row()
        self.await_row()
        self.ledger.roll_back(self.backup, begun, ended, self.read_rows(REPLICAS[0], ended))
