# SPDX-License-Identifier: Apache-2.0
"""The teams that run PostgreSQL, which inserts four rows a second throughout the month."""
import contextlib
import datetime
import json
import os
import re

from commands import NODES, Failure, as_list, eventually, expect, expect_failure, log, name_of
from gitops import GitOps
from ledger import Ledger, Point, expect_rows, now
from team import ACCESS, Team, make_pod_spec, make_pvc_spec, mount_ledger

# Like the official image's entrypoint, this undoes what fsGroup does to the permissions. The lock file of a killed
# server has a process ID that the next container may use again.
START = """chmod 700 $PGDATA; rm -f $PGDATA/postmaster.pid
postgres -k /tmp -h '' -B 256 -c max_wal_size=8MB -c min_wal_size=2MB -c log_min_messages=fatal & server=$!
sql() { psql -h /tmp -qAt postgres "$@"; }
trap 'kill -INT $server; wait $server; exit' TERM
until sql -c '' 2>/dev/null; do kill -0 $server; sleep 0.3; done
"""
INITIALIZE = """if [ ! -e $PGDATA ]; then
    rm -rf /data/new; initdb --no-sync --no-locale --wal-segsize=1 /data/new; mv /data/new $PGDATA; sync -f $PGDATA
fi
"""
WRITE = r"""sql -c 'CREATE TABLE IF NOT EXISTS rows (id bigint PRIMARY KEY, filler text)'
printf '%s\n' 'INSERT INTO rows VALUES (extract(epoch FROM clock_timestamp()) * 1000000, md5(random()::text))
    RETURNING id \watch 0.25' | sql >>/acknowledged/$LEDGER &
wait $!; kill -INT $server; wait $server
"""
SELECT = "SELECT id FROM rows"
DUMP = f"sql -c '{SELECT}'; kill -INT $server; wait $server"


def make_postgres_pod(pvc, script, **environment):
    env = json.loads(os.environ["POSTGRES_ENV"]) + [{"name": name, "value": value} for name, value in environment.items()]
    spec = make_pod_spec(pvc, os.environ["DATABASE"], script, env=env)
    return {**spec, "securityContext": {"runAsUser": 65534, "runAsGroup": 65534, "fsGroup": 65534}}


def parse_rows(text):
    return {int(line) for line in text.splitlines() if line.isdigit()}


class DatabaseTeam(Team):
    """A subclass defines the workload, its PVC, the StorageClasses that it may use, and how it is backed up."""

    def __init__(self, name, seed, operations):
        super().__init__(name, seed, operations)
        self.ledger = Ledger(name)
        self.gitops = GitOps(self.apply_manifests)
        self.volume = {"storage_class": self.storage_classes[0], "size": "128Mi"}
        self.backups = {}
        self.snapshot = None
        self.restored = set()
        self.undo_point = None
        self.undo_volume = None

    # --- What is in Git ---

    def render_template(self):
        spec = mount_ledger(make_postgres_pod(self.pvc, INITIALIZE + START + WRITE, LEDGER=self.name))
        return {"metadata": {"labels": {"app": "db"}}, "spec": spec}

    def render(self):
        report = {**make_postgres_pod(self.pvc, "sleep 4"), "restartPolicy": "Never"}
        job = {"ttlSecondsAfterFinished": 3, "activeDeadlineSeconds": 45, "backoffLimit": 0, "template": {"spec": report}}
        return [*self.render_workload(),
                {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report"},
                 "spec": {"schedule": "* * * * *", "concurrencyPolicy": "Forbid", "jobTemplate": {"spec": job}}}]

    def apply_manifests(self):
        self.kubectl("apply", "--server-side", "--field-manager=gitops", "-f", "-", stdin=as_list(self.render()))

    # --- Checks ---

    def get_pod(self):
        return self.get_running_pod("db")

    def sql(self, statement):
        return self.kubectl("exec", name_of(self.get_pod()), "--", "psql", "-h", "/tmp", "-qAt", "postgres", "-c", statement)

    def check_running(self, since):
        expect(max(self.ledger.read_acknowledged(), default=0) > since, f"{self.workload} is not running")

    def read_rows(self):
        """Waits until the database writes again. Returns the rows that it had acknowledged, and those that it has."""
        since = now()
        eventually(lambda: self.check_running(since))
        required = self.ledger.get_required()
        return required, parse_rows(eventually(lambda: self.sql(SELECT)))

    def check_rows(self):
        expect_rows(*self.read_rows(), f"in {self.workload}")

    def check_evening(self):
        self.check_rows()
        eventually(self.apply_manifests)
        self.check_protected()

    def check_backup(self, protected, pvc, check_pending):
        """This is also how the team learns of scheduled backups."""
        name = protected["last_backup"]
        captured = datetime.datetime.fromisoformat(protected["last_backup_capture_time"])
        required = self.ledger.get_required_at(captured.timestamp() * 1e6)
        point = self.backups.setdefault(name, Point(name, required, now()))
        rows = parse_rows(self.run_pod(make_postgres_pod(pvc, START + DUMP), check_pending))
        expect_rows(point.rows, rows, f"in the backup {name}")

    # --- A day's work ---

    def attempt(self, job):
        """At the limit on kept PVs, the team gives up the undo that the message suggests."""
        try:
            return super().attempt(job)
        except Failure as failure:
            advice = re.search(r"run `kubectl delete workloadsnapshot (\S+)", str(failure))
            if not advice:
                raise
        log(self.name, f"deletes {advice[1]}")
        self.delete("workloadsnapshot", advice[1])
        return super().attempt(job)

    def begin(self):
        self.gitops.start()
        self.check_rows()
        self.decant("schedule", self.workload, "--cron", self.cron, "--keep", "8", "--to", self.get_bucket_url("db"),
                    *ACCESS, *self.backup_options)
        self.back_up()

    def end(self):
        self.gitops.stop()

    def plan_tasks(self):
        """Returns the work of half a month, as sequences of consecutive days."""
        return [[self.back_up], [self.restore_backup], [self.restore_backup, self.undo], [self.move], [self.move, self.undo],
                [self.lose_pvc], [self.take_snapshot, self.restore_snapshot]]

    def capture(self, *arguments):
        rows = self.ledger.get_required()
        return Point(self.decant(*arguments)["name"], rows, now())

    def back_up(self):
        point = self.capture("backup", "db")
        self.backups[point.name] = point

    def take_snapshot(self):
        self.snapshot = self.capture("snapshot", self.workload, *(["--stop"] if "--stop" in self.backup_options else []))

    def roll_back(self, point, *arguments):
        begun = now()
        with self.prepare_swap():
            name = self.decant(*arguments, "--stop")["name"]
            ended = now()
            _, present = self.read_rows()
            self.undo_point = Point(name, self.ledger.roll_back(point, begun, ended, present), ended)
            if arguments[0] == "undo":
                self.commit_volume(self.undo_volume)
            self.undo_volume = self.volume

    def restore(self, point, source):
        """Afterwards, somebody runs the command again, which must not discard the new rows."""
        is_upgraded = self.operations.is_upgraded
        self.roll_back(point, "restore", source, *(["--again"] if is_upgraded and source in self.restored else []))
        self.restored.add(source)
        if is_upgraded:
            self.operations.await_calm()
            expect_failure("--again", lambda: self.run_decant("restore", source, "--stop"))
            self.check_rows()

    def choose_backup(self):
        """Retention keeps the latest ones for several days."""
        return self.random.choice(list(self.backups.values())[-2:])

    def restore_backup(self):
        point = self.choose_backup()
        self.restore(point, f"backup/{point.name}")

    def restore_snapshot(self):
        self.restore(self.snapshot, self.snapshot.name)

    def undo(self):
        self.roll_back(self.undo_point, "undo", self.undo_point.name)

    def lose_pvc(self):
        """The PVC is deleted by mistake, and the database starts again on an empty one."""
        point = self.choose_backup()
        uid = self.get("pvc", self.pvc)["metadata"]["uid"]

        def delete_pvc():
            self.kubectl("annotate", "pvc", self.pvc, "protection.decant.dev/moved-")
            self.delete("pvc", self.pvc, "--wait=false")

        def check_replaced():
            pvcs = [pvc for pvc in self.items("pvc") if name_of(pvc) == self.pvc]
            if not pvcs or pvcs[0]["metadata"]["uid"] == uid:
                self.delete("pods", "--all", "--wait=false")
            expect(pvcs and pvcs[0]["metadata"]["uid"] != uid, f"{self.pvc} was not created again")

        log(self.name, f"deletes {self.pvc}")
        eventually(delete_pvc)
        eventually(check_replaced)
        self.read_rows()
        self.restore(point, f"backup/{point.name}")

    def move(self):
        node = eventually(self.get_pod)["spec"]["nodeName"]
        sizes = [size for size in ("128Mi", "160Mi", "192Mi") if size != self.volume["size"]]
        volume = {"storage_class": self.random.choice(self.storage_classes), "size": self.random.choice(sizes)}
        if self.random.random() < 0.6:
            node = next(other for other in NODES if other != node)
        # Worker pods copy the files of local-path, and cannot see trusted.* attributes.
        by_pod = "local-path" in (volume["storage_class"], self.volume["storage_class"])
        accepted = ["--accept-loss", "MetadataNotPreserved"] if by_pod and self.operations.is_upgraded else []
        rows = self.ledger.get_required()
        with self.gitops.suspend():
            name = self.decant("move", self.workload, "--storage-class", volume["storage_class"], "--size", volume["size"],
                               "--node", node, "--stop", *accepted)["name"]
            self.check_volume(volume)
            self.check_move_protected(volume)
            self.undo_point, self.undo_volume = Point(name, rows, now()), self.volume
            self.commit_volume(volume)
        self.check_rows()
        expect(eventually(self.get_pod)["spec"]["nodeName"] == node, f"{name} did not move {self.pvc} to {node}")

    def check_move_protected(self, volume):
        """A forced apply of the old manifest would delete the PVC."""
        if volume["storage_class"] != self.volume["storage_class"]:
            expect_failure("denied", lambda: self.delete("pvc", self.pvc, "--dry-run=server"))

    def check_volume(self, volume):
        spec = self.get("pvc", self.pvc)["spec"]
        found = {"storage_class": spec["storageClassName"], "size": spec["resources"]["requests"]["storage"]}
        expect(found == volume, f"{self.pvc} has {found} instead of {volume}")

    def commit_volume(self, volume):
        """Makes the edits in Git that a move or its undo requires."""
        self.check_volume(volume)
        if volume != self.volume:
            self.volume = volume
            self.prepare_edit()
        eventually(self.apply_manifests)


class Shop(DatabaseTeam):
    """A StatefulSet on storage without snapshots."""

    workload, pvc = "statefulset/db", "data-db-0"
    storage_classes = ["local-path", "local-path", "decant-wffc"]
    cron, backup_options = "*/3 * * * *", ["--stop", "--key-secret", "backup-key"]
    decryption = {"decryption": {"secretRef": "backup-key"}}

    def render_workload(self):
        template = self.render_template()
        del template["spec"]["volumes"][0]
        return [{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
            "replicas": 1, "selector": {"matchLabels": {"app": "db"}}, "template": template,
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": make_pvc_spec(**self.volume)}]}}]

    def prepare_edit(self):
        """The volume claim templates are immutable."""
        self.delete(self.workload, "--cascade=orphan")

    def prepare_swap(self):
        """The loop keeps running, because Git contains no PVC."""
        return contextlib.nullcontext()


class Books(DatabaseTeam):
    """A Deployment on a CSI driver, whose backups come from snapshots of the running database."""

    workload, pvc = "deployment/db", "data"
    storage_classes = ["decant-wffc"]
    cron, backup_options = "*/2 * * * *", []

    def render_workload(self):
        return [{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": self.pvc}, "spec": make_pvc_spec(**self.volume)},
                {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "db"}, "spec": {
                    "replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": {"app": "db"}},
                    "template": self.render_template()}}]

    def prepare_edit(self):
        """The move has changed the PVC already."""

    def prepare_swap(self):
        """The manual asks for this, because the loop would recreate the PVC."""
        return self.gitops.suspend()
