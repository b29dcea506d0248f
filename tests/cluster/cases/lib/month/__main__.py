# SPDX-License-Identifier: Apache-2.0
"""The calendar of node_month, which prepares the cluster and the environment.

usage: month SEED WORK-DIRECTORY

On each working day, every team does one task while one incident happens, and checks its data in the evening. Each half
of the month has every task and every incident. The seed decides their order, their options and their timing. The team
`builds` works only in the second half, in a fixed order.
"""
import concurrent.futures
import functools
import pathlib
import random
import signal
import sys

import controls
from builds import Builds
from commands import Failure, eventually, log
from databases import Books, Shop
from media import Media
from operations import Operations
from team import namespace_of


def run_together(*tasks):
    with concurrent.futures.ThreadPoolExecutor(len(tasks)) as pool:
        futures = [pool.submit(task) for task in tasks]
        for future in concurrent.futures.as_completed(futures):
            if future.exception():
                log("month", f"FAILED: {future.exception()}")
    for future in futures:
        future.result()


def shuffle(items, chance):
    return chance.sample(items, len(items))


def plan_days(teams, operations, chance):
    """Returns each day's incident, followed by the teams' tasks."""
    days = []
    for _ in ("before the upgrade", "after it"):
        tasks = [sum(shuffle(team.plan_tasks(), chance), []) for team in teams]
        days += zip(shuffle(operations.plan_incidents(), chance), *tasks, strict=True)
    return days


def live_day(teams, operations, chance, incident, tasks):
    operations.incident = incident
    operations.incident_over.clear()
    run_together(*tasks, *([functools.partial(operations.cause_incident, chance)] if incident else []))
    operations.incident = None
    run_together(*(team.check_evening for team in teams))
    operations.containers.check()


def live_month(teams, builds, operations, chance):
    shop, books, media = teams
    operations.install()
    run_together(*(team.begin for team in teams))
    days = plan_days(teams, operations, chance)
    upgrade_day = (operations.upgrade, chance.choice([shop.move, shop.restore_backup, shop.back_up]),
                   chance.choice([books.move, books.restore_backup, books.back_up]), media.import_disk)
    half = len(days) // 2
    days = [*days[:half], upgrade_day, *((*day, task) for day, task in zip(days[half:], builds.plan_days(), strict=True))]
    for number, (incident, *tasks) in enumerate(days, 1):
        log("month", f"--- day {number}: {', '.join(task.__name__ for task in tasks)}")
        live_day(teams, operations, chance, incident, tasks)
        if incident == operations.upgrade:
            operations.is_upgraded = True

    log("month", "--- the schedules protect every team again, without help")
    run_together(media.check_all_data, shop.await_protected, books.await_protected)
    media.await_protected()
    run_together(*(team.check_evening for team in teams))

    log("month", "--- each check can fail")
    run_together(lambda: controls.damage_database(shop), lambda: controls.damage_workload(books), lambda: controls.damage_files(media))

    log("month", "--- the namespaces are deleted")
    for team in (*teams, builds):
        team.end()
    operations.delete("namespace", *operations.namespaces)
    eventually(operations.check_nothing_left)
    operations.containers.check()
    controls.leave_volume(operations)


def main(seed, work):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the month was interrupted"))
    operations = Operations(work, [namespace_of(name) for name in ("shop", "books", "media", "builds", "platform")])
    teams = [Shop("shop", seed, operations), Books("books", seed, operations), Media("media", seed, operations, work)]
    try:
        live_month(teams, Builds("builds", seed, operations), operations, random.Random(seed))
    except Failure as failure:
        operations.print_state()
        sys.exit(f"FAILED: {failure}\nTo repeat this month: MONTH_SEED={seed} tests/cluster/cases/run node_month")
    finally:
        operations.close()
    log("month", f"seed {seed} has passed")


main(sys.argv[1], pathlib.Path(sys.argv[2]))
