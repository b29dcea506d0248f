# SPDX-License-Identifier: Apache-2.0
"""Shows that each check can fail, by causing the damage that it has to find. This ruins the company."""
import contextlib
import os
import signal
import unittest.mock

from commands import Process, eventually, expect, expect_failure, name_of
from interruptions import check_all_interrupted, interrupt
from jobs import describe_job
from ledger import Point, now
from team import make_pod_spec, make_pvc_spec
from vendors import VENDORS
from wiki import INDEX_LINES, Backup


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


def fake_commands(team):
    """Commands that exit with 0 and do nothing, that print nothing, or that ignore Ctrl-C."""
    with unittest.mock.patch.object(team, "make_command", return_value=["echo", '{"name": "pretended"}']):
        expect_failure("is not stored", lambda: team.decant("backup", "wiki"))
        expect_failure("no WorkloadRestore has", lambda: team.decant("undo", "anything"))
        expect_failure("is not Bound", lambda: team.decant("clone", team.pvc, "--to", "absent"))
    with unittest.mock.patch.object(team, "make_command", return_value=["true"]):
        expect_failure("no result", lambda: team.decant("publish", "anything"))
    with Process(["sleep", "60"], team.kubeconfig) as process:
        expect_failure("has ignored", lambda: interrupt(process, signal.SIGCONT, timeout=0.1))
    expect_failure("never interrupted", lambda: check_all_interrupted([team]))


def repeat_jobs(team):
    """The team has moved and restored its PVC during the month."""
    job = describe_job(team, ["restore"])
    job.earlier = set()
    expect_failure("more than once", job.check_once)

    job = describe_job(team, ["clone", "--to", "twice"])
    pvc = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "twice"}, "spec": make_pvc_spec("acme", "8Mi")}
    team.create(pvc)
    job.check_once()
    team.delete("pvc", "twice")
    team.create(pvc)
    expect_failure("twice", job.check_once)

    job = describe_job(team, ["backup", "wiki"])
    with team.operations.bucket.freeze():
        team.run_decant("backup", "wiki", "--no-wait")
        eventually(lambda: expect({name_of(item) for item in team.items("workloadsnapshots")} - job.earlier, "no backup has begun"))

        def request_again():
            team.run_decant("backup", "wiki", "--again", "--no-wait")
            expect_failure("taken twice", job.check_once)

        eventually(request_again)


def damage_live_backup(team):
    """Passes off the team's PVC as a restored backup, after each kind of damage."""
    backup = Backup("damaged", team.ledger.get_required(), now(), team.photos)
    team.backups[backup.name] = backup
    for damage, report in [(f"for _ in {' '.join('.' * INDEX_LINES)}; do echo 1; done >index", "outdated"),
                           ("echo 2 >>index", "not one whole version"), (f"rm pages/{min(backup.rows)}", "rows are missing"),
                           (f"echo >>{min(backup.photos)}", "files differ")]:
        def damage_and_read(spec, _, damage=damage):
            return team.kubectl("exec", "editor", "--", "sh", "-ec", f"cd /data; {damage}; {spec['containers'][0]['command'][-1]}")

        with unittest.mock.patch.object(team, "run_pod", damage_and_read):
            expect_failure(report, lambda: team.check_backup({"last_backup": backup.name}, team.pvc, None))


def damage_wiki(team):
    def stop_pod(*_):
        team.delete("pods", "-l", "app=wiki")
        return {"name": "pretended"}

    fake_commands(team)
    expect_failure("instead of", lambda: team.check_class([team.pvc], "local-path"))
    with unittest.mock.patch.object(team, "decant", stop_pod):
        expect_failure("has stopped", team.back_up)
    repeat_jobs(team)
    team.kubectl("scale", team.workload, "--replicas=0")
    team.delete("pods", "-l", "app=wiki")
    editor = {**make_pod_spec(team.pvc, os.environ["TOOLS"], "exec sleep 14400"), "terminationGracePeriodSeconds": 0}
    team.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "editor"}, "spec": editor})
    eventually(lambda: team.kubectl("exec", "editor", "--", "sh", "-c", ""))
    damage_live_backup(team)


def damage_quorum(team):
    eventually(lambda: team.ask("db", "deleterange", key=str(min(team.ledger.get_required()))))
    expect_failure("acknowledged rows are missing", team.check_rows)
    with team.record_history() as history:
        expect_failure("was stopped 0 times", lambda: team.check_history(history, 1))
        team.delete("pods", "db-0", "db-1", "--wait=false")
        eventually(lambda: expect_failure("only 1 replicas are Ready", lambda: team.check_history(history, 1)), timeout=60)


def damage_cache(team):
    team.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "forgotten"}, "spec": make_pvc_spec("acme", "8Mi")})
    expect_failure("left volumes behind", team.check_nothing_left)
    team.delete("pvc", "forgotten")
    with unittest.mock.patch("ci.KEPT_SNAPSHOTS", 1):
        expect_failure("old versions are left behind", team.check_nothing_left)
    team.decant("publish", "deps", "pvc/warm", "--snapshot")
    expect_failure("has not seen the whole", lambda: team.check_job("decant-wffc", team.published, team.unfinished))


def bypass_bundle(vendors, team):
    """Without the annotation, Decant no longer calls the vendor's agents."""
    expect_failure("no agent of acme", lambda: vendors.check_populated_by("acme", team, "library"))
    vendors.kubectl("annotate", "csidriver", VENDORS["hostpath"], "populator.cdi.kubevirt.io/bundle-")
    eventually(lambda: expect_failure("do not respond", lambda: vendors.check_responding("hostpath")), timeout=60)
