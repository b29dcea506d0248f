# SPDX-License-Identifier: Apache-2.0
"""Which rows a database has to contain. A row is identified by the microsecond at which it was inserted."""
import dataclasses
import time

from commands import CLUSTER, expect


def now():
    return time.time_ns() // 1000


@dataclasses.dataclass
class Point:
    """A snapshot, a backup, or the volumes that an undo brings back."""

    name: str
    rows: set  # The rows that it has to contain.
    finished: int  # It cannot contain later rows.


class Ledger:
    def __init__(self, file):
        self.file = file
        self.inherited = set()  # The rows that the last rollback has brought back.
        self.since = 0  # The first row after that rollback.

    def read_acknowledged(self):
        """The pod appends each committed row to a file on its node. The last line may be incomplete."""
        texts = [path.read_text() for path in CLUSTER.glob(f"*/log/acknowledged/{self.file}")]
        return {int(line) for text in texts for line in text.split("\n")[:-1] if line}

    def get_required(self):
        return self.inherited | {row for row in self.read_acknowledged() if row >= self.since}

    def get_required_at(self, moment):
        """The last row before that moment may have been committed after it."""
        return self.inherited | set(sorted(row for row in self.get_required() if self.since <= row < moment)[:-1])

    def roll_back(self, point, begun, ended, present):
        """Checks a rollback that ran from `begun` to `ended`, and returns the rows that it has replaced."""
        expect_rows(point.rows, present, f"after the rollback to {point.name}")
        surviving = [row for row in present if point.finished < row < begun]
        expect(not surviving, f"{len(surviving)} rows are newer than {point.name}, so it was not restored")
        first_new = min([ended, *(row for row in present if row >= begun)])
        replaced = {row for row in self.get_required() if row < first_new}
        self.inherited, self.since = {row for row in present if row < first_new}, first_new
        return replaced


def expect_rows(required, present, where):
    expect(required, f"no row is expected {where}")
    missing = sorted(required - present)
    expect(not missing, f"{len(missing)} of {len(required)} acknowledged rows are missing {where}: {missing[:1]} to {missing[-1:]}")
