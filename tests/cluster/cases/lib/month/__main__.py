# SPDX-License-Identifier: Apache-2.0
"""The calendar of node_month, which prepares the cluster and the environment.

usage: month SEED WORK-DIRECTORY

On each working day, every team does one task while one incident happens, and checks its data in the evening. Each half
of the month has every task and every incident. The seed decides their order, their options and their timing. The teams
`builds` and `ci` work only in the second half, and `registry`, `wiki` and the storage vendors only on some days.
"""
import functools
import pathlib
import random
import signal
import sys

import controls
from builds import Builds
from ci import Ci
from commands import Failure, eventually, log, run_together
from databases import Books, Shop
from interruptions import check_all_interrupted
from media import Media
from operations import Operations
from registry import Registry
from team import namespace_of
from wiki import Wiki

TEAMS = (Shop, Books, Media, Builds, Registry, Wiki, Ci)


def shuffle(items, chance):
    return chance.sample(items, len(items))


def plan_half(teams, operations, chance):
    """Returns each day's incident, followed by the tasks of the teams that work daily."""
    tasks = [sum(shuffle(team.plan_tasks(), chance), []) for team in teams]
    return list(zip(shuffle(operations.plan_incidents(), chance), *tasks, strict=True))


def add_tasks(days, *plans):
    """Each plan has a task or None for every day."""
    return [(*day, *filter(None, tasks)) for day, *tasks in zip(days, *plans, strict=True)]


def plan_month(teams, operations, chance):
    shop, books, media, builds, registry, wiki, ci = teams
    before, after = (plan_half([shop, books, media], operations, chance) for _ in range(2))
    upgrade_day = (operations.upgrade, chance.choice([shop.move, shop.restore_backup, shop.back_up]),
                   chance.choice([books.move, books.restore_backup, books.back_up]), media.import_disk)
    days = len(after)
    return [*add_tasks(before, wiki.plan_early_days(days)), upgrade_day,
            *add_tasks(after, builds.plan_days(), registry.plan_days(days), wiki.plan_days(days), ci.plan_days(days),
                       operations.vendors.plan_days(days, chance))]


def live_day(teams, operations, chance, incident, tasks):
    operations.incident = incident
    operations.incident_over.clear()
    run_together(*tasks, *([functools.partial(operations.cause_incident, chance)] if incident else []))
    operations.incident = None
    run_together(*(team.check_evening for team in teams))
    operations.containers.check()


def live_month(teams, operations, chance):
    shop, books, media, _, registry, wiki, ci = teams
    operations.install()
    run_together(*(team.begin for team in teams))
    for number, (incident, *tasks) in enumerate(plan_month(teams, operations, chance), 1):
        log("month", f"--- day {number}: {', '.join(f'{task.__self__.name} {task.__name__}' for task in tasks)}")
        live_day(teams, operations, chance, incident, tasks)
        if incident == operations.upgrade:
            operations.is_upgraded = True
    check_all_interrupted(teams)

    log("month", "--- the schedules protect every team again, without help")
    run_together(media.check_all_data, shop.await_protected, books.await_protected, lambda: operations.vendors.check_bundles(media))
    media.await_protected()
    run_together(*(team.check_evening for team in teams))

    log("month", "--- each check can fail")
    run_together(lambda: controls.damage_database(shop), lambda: controls.damage_workload(books), lambda: controls.damage_files(media),
                 lambda: controls.damage_quorum(registry), lambda: controls.damage_wiki(wiki), lambda: controls.damage_cache(ci))
    controls.bypass_bundle(operations.vendors, media)

    log("month", "--- the namespaces are deleted")
    for team in teams:
        team.end()
    operations.delete("namespace", *operations.namespaces)
    eventually(operations.check_nothing_left)
    operations.containers.check()
    controls.leave_volume(operations)


def main(seed, work):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the month was interrupted"))
    # A background job ignores SIGINT, and would pass that on to the commands that it interrupts.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    kinds = {kind.__name__.lower(): kind for kind in TEAMS}
    operations = Operations(work, [namespace_of(name) for name in (*kinds, "platform")])
    teams = [kind(name, seed, operations) for name, kind in kinds.items()]
    try:
        live_month(teams, operations, random.Random(seed))
    except Failure as failure:
        operations.print_state()
        sys.exit(f"FAILED: {failure}\nTo repeat this month: MONTH_SEED={seed} tests/cluster/cases/run node_month")
    finally:
        operations.close()
    log("month", f"seed {seed} has passed")


main(sys.argv[1], pathlib.Path(sys.argv[2]))
