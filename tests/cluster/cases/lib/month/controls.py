# SPDX-License-Identifier: Apache-2.0
"""Shows that each check can fail, by causing the damage that it has to find. This ruins the company."""
import contextlib
import os
import unittest.mock

from commands import eventually, expect_failure, name_of
from ledger import Point, now
from team import make_pod_spec


def pretend_success(team):
    return unittest.mock.patch.object(team, "decant", return_value={"name": "pretended"})


def damage_database(team):
    point = Point("the present", team.ledger.get_required(), now())
    eventually(lambda: team.check_running(point.finished))
    with pretend_success(team):
        expect_failure("so it was not restored", lambda: team.roll_back(point, "restore"))
        expect_failure("instead of", team.move)
    row = min(team.ledger.get_required())
    eventually(lambda: team.sql(f"DELETE FROM rows WHERE id = {row}"))
    expect_failure("acknowledged rows are missing", team.check_rows)


def damage_workload(team):
    with team.gitops.suspend():
        team.kubectl("patch", team.workload, "-p", '{"spec": {"replicas": 0}}')
        expect_failure("conflict", team.apply_manifests)
        team.delete("pods", "-l", "app=db")
        since = now()
        expect_failure("is not running", lambda: eventually(lambda: team.check_running(since), timeout=3))


def damage_files(team):
    with pretend_success(team):
        expect_failure("is not Bound", team.clone)
    team.decant("schedule", "library", "--cron", "@yearly")
    team.decant("backup", "library")
    for path in (team.operations.bucket.directory / team.name).rglob("*"):
        with contextlib.suppress(IsADirectoryError, FileNotFoundError), path.open("r+b") as file:
            file.write(b"damage")
    expect_failure("cannot be restored", team.check_protected)
    team.run_pod(make_pod_spec("library", os.environ["TOOLS"], "echo >>/data/100.jpg"))
    expect_failure("has wrong data", lambda: team.check_data("library"))

    greedy = make_pod_spec("library", os.environ["TOOLS"], "exec dd if=/dev/zero of=/dev/null bs=256M count=1",
                           resources={"limits": {"memory": "32Mi"}})
    expect_failure("has failed", lambda: team.run_pod(greedy))
    containers = team.operations.containers
    eventually(lambda: expect_failure("OOMKilled", containers.check), timeout=60)
    containers.intended = {death for death in set(containers.deaths) if death.startswith("task-")}


def leave_volume(operations):
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "left-behind"},
              "spec": {"capacity": {"storage": "1Mi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/nowhere"}}}
    operations.create(volume)
    expect_failure("persistentvolume/left-behind", operations.check_nothing_left)
    operations.delete("pv", name_of(volume))
