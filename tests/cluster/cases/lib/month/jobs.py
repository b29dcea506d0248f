# SPDX-License-Identifier: Apache-2.0
"""What it means for each command that its job is done, and done only once, however often the command was run."""
from commands import insist, name_of


class Job:
    """A command whose caller checks the outcome. A repeated `publish --snapshot` takes another snapshot by design."""

    def __init__(self, team, arguments):
        self.team = team
        self.arguments = [str(argument) for argument in arguments]
        self.command = self.arguments[self.arguments[0] == "backups"]
        self.runs = 0
        # --again asks for the job to be done once more.
        self.is_repeatable = not {"--again", "--no-wait"} & set(self.arguments)

    def check_once(self):
        """Is called after each interruption, and every second while the repeated command runs."""

    def is_refusal_to_repeat(self, failure):
        return False

    def confirm(self, result):
        """Is called as soon as the command has reported that the job is done. Returns the result for the team."""
        return result


class BackupJob(Job):
    """A repeated command may request another backup only if the first has ended."""

    def __init__(self, team, arguments):
        super().__init__(team, arguments)
        self.schedule = self.arguments[1]
        self.earlier = {name_of(snapshot) for snapshot in team.items("workloadsnapshots")}
        self.has_write_error = False

    def list_stored(self):
        status = self.team.get("volumeexport", self.schedule).get("status", {})
        self.has_write_error |= "writeError" in status
        return {backup["name"] for backup in status.get("snapshots", [])}

    def check_once(self):
        snapshots = {name_of(snapshot): snapshot for snapshot in self.team.items("workloadsnapshots")}
        ended = self.earlier | self.list_stored()
        unfinished = {}
        for name, snapshot in snapshots.items():
            status = snapshot.get("status", {})
            if name not in ended and status.get("phase") != "Failed" and "request" in status.get("schedule", {}):
                unfinished[status["schedule"]["request"]] = name
        schedule = snapshots[self.schedule]
        request = schedule["spec"].get("backupRequest")
        if request != schedule.get("status", {}).get("lastRequest", {}).get("name"):
            unfinished.setdefault(request, "one that has not begun")
        # After a write error, only a new backup makes the export try again.
        insist(len(unfinished) <= 1 or self.has_write_error, f"the backup is taken twice: {list(unfinished.values())}")

    def confirm(self, result):
        name = result.get("name")
        insist(name in self.list_stored(), f"backup has succeeded, but {name} is not stored")
        return result


class RestoreJob(Job):
    """A restore, move or undo."""

    def __init__(self, team, arguments):
        super().__init__(team, arguments)
        self.earlier = {name_of(restore) for restore in team.items("workloadrestores")}

    def list_restores(self, phase):
        return [name_of(restore) for restore in self.team.items("workloadrestores")
                if name_of(restore) not in self.earlier and restore.get("status", {}).get("phase") == phase]

    def check_once(self):
        """A repeated restore may create another WorkloadRestore, but that has to be refused."""
        restores = self.list_restores("Succeeded")
        insist(len(restores) <= 1, f"the {self.command} has run more than once: {restores}")

    def is_refusal_to_repeat(self, failure):
        return "AlreadyRestored" in str(failure) or "used by an earlier undo" in str(failure)

    def confirm(self, result):
        """The result has no name if the command found nothing left to do."""
        self.check_once()
        succeeded = self.list_restores("Succeeded")
        insist(succeeded and result.get("name", succeeded[0]) == succeeded[0], f"{self.command} has succeeded, but no WorkloadRestore has")
        return {"name": succeeded[0]}


class PopulateJob(Job):
    """An import, upload, clone or recovery, which has to continue with the PVC that it has created."""

    def __init__(self, team, arguments):
        super().__init__(team, arguments)
        self.pvc = team.pvc if self.command == "recover" else self.arguments[self.arguments.index("--to") + 1]
        self.uids = set()

    def read_phase(self):
        uid, _, phase = self.team.kubectl("get", "pvc", self.pvc, "--ignore-not-found", "-o",
                                          "jsonpath={.metadata.uid} {.status.phase}").partition(" ")
        self.uids |= {uid} - {""}
        insist(len(self.uids) <= 1, f"{self.command} has created {self.pvc} twice")
        return phase

    def check_once(self):
        self.read_phase()

    def confirm(self, result):
        insist(self.read_phase() == "Bound", f"{self.command} has succeeded, but {self.pvc} is not Bound")
        return result


KINDS = {"backup": BackupJob, **dict.fromkeys(["restore", "move", "undo"], RestoreJob),
         **dict.fromkeys(["import", "upload", "clone", "recover"], PopulateJob)}


def describe_job(team, arguments):
    """Call it before the command runs for the first time."""
    job = Job(team, arguments)
    return job if "--no-wait" in arguments else KINDS.get(job.command, Job)(team, arguments)
