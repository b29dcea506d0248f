# SPDX-License-Identifier: Apache-2.0
"""Test the alerts and the dashboard with promtool, on the series that Prometheus stores for pods in decant-system.

Usage: scrape_modes.py alerts|teams|dashboard honor_labels|default DIRECTORY

DIRECTORY contains rules.yaml, in Prometheus' own format, and receives the generated tests.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

import yaml

TOP = Path(__file__).resolve().parents[3]
CHECK, MODE, WORK = sys.argv[1], sys.argv[2], Path(sys.argv[3])
# Long enough for the rules that count samples. The tests of teams ignore the rules' "for".
MINUTES = 35


def load(path):
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def read_team_metrics():
    """Return the labels of each documented metric that identifies a namespace."""
    pages = ("reference/metrics.md", "tasks/golden-images.md")
    text = "".join((TOP / "deploy/docs" / page).read_text(encoding="utf-8") for page in pages)
    rows = re.findall(r"^\| (\w+) \| gauge \| ([\w, ]+) \|", text, re.M)
    return {name: labels.split(", ") for name, labels in rows if {"namespace", "ns"} & set(labels.split(", "))}


TEAM_METRICS = read_team_metrics()


def find_team_metrics(query):
    return set(re.findall(r"\w+", query)) & set(TEAM_METRICS)


def scrape(name, labels):
    """Return the series with the target's label `namespace`, which replaces the metric's own by default."""
    labels = dict(labels)
    if "namespace" in labels and MODE != "honor_labels":
        labels["exported_namespace"] = labels.pop("namespace")
    labels.setdefault("namespace", "decant-system")
    return name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}"


def make_series(team, values):
    """Return constant series for a team. The keys of `values` are "METRIC [LABEL=VALUE...]"."""
    series = []
    for key, value in values.items():
        name, *fixed = key.split()
        labels = {label: team if label in ("namespace", "ns") else "db" for label in TEAM_METRICS[name]}
        labels.update(pair.split("=") for pair in fixed)
        series.append({"series": scrape(name, labels), "values": f"{value}+0x{MINUTES}"})
    return series


def expect_teams(name, series, query, teams):
    """Return a test that the query's results have exactly these namespaces."""
    samples = [{"labels": f'{{namespace="{team}"}}', "value": 1} for team in teams]
    check = {"expr": f"group by (namespace) ({query})", "eval_time": f"{MINUTES}m", "exp_samples": samples}
    return {"name": name, "interval": "1m", "input_series": series, "promql_expr_test": [check]}


def write_json(name, data):
    path = WORK / f"{name}.json"
    path.write_text(json.dumps(data), encoding="utf-8")
    return str(path)


def make_alert_tests():
    """A test with `only` evaluates just that alert, because days of all the rules take minutes."""
    suite, by_alert = load(TOP / "tests/package/alerts.yaml"), {}
    for test in suite["tests"]:
        by_alert.setdefault(test.pop("only", None), []).append(test)
        for series in test["input_series"]:
            name, _, labels = series["series"].partition("{")
            series["series"] = scrape(name, re.findall(r'(\w+)="([^"]*)"', labels))
    for alert, tests in by_alert.items():
        groups = load(WORK / "rules.yaml")["groups"]
        for group in groups:
            group["rules"] = [rule for rule in group["rules"] if alert in (None, rule["alert"])]
        yield {**suite, "rule_files": [write_json(f"rules-{alert}", {"groups": groups})], "tests": tests}


def make_team_tests():
    """Two teams have each problem, and both get the alert. A third team has not, and suppresses neither."""
    owners = load(TOP / "tests/package/alert_owners.yaml")
    rules = [rule for group in load(WORK / "rules.yaml")["groups"] for rule in group["rules"]]
    unlisted = {rule["alert"] for rule in rules} ^ {*owners["administrator"], *owners["team"]}
    assert not unlisted, f"alert_owners.yaml and rules.yaml differ in {unlisted}"
    for rule in rules:
        rule.pop("for", None)
        rows = owners["team"].get(rule["alert"], [])
        untested = find_team_metrics(rule["expr"]) - {key.split()[0] for failing, _ in rows for key in failing}
        assert not untested, f"{rule['alert']} needs a row with {untested} under `team` in alert_owners.yaml"
    for alert, rows in owners["team"].items():
        group = {"name": alert, "rules": [rule for rule in rules if rule["alert"] == alert]}
        tests = [
            expect_teams(
                alert,
                make_series("a", failing) + make_series("b", failing) + make_series("healthy", healthy),
                f'ALERTS{{alertname="{alert}"}}',
                ["a", "b"],
            )
            for failing, healthy in rows
        ]
        assert tests, f"{alert} has no row in alert_owners.yaml"
        yield {"rule_files": [write_json(f"rules-{alert}", {"groups": [group]})], "tests": tests}


def make_dashboard_tests():
    """The variable `namespace` offers each team, and each query of a team's metrics shows the selected ones."""
    dashboard = json.loads((TOP / "deploy/monitoring/dashboard.json").read_text(encoding="utf-8"))
    queries = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
    variable = next(each for each in dashboard["templating"]["list"] if each["name"] == "namespace")
    choices = re.fullmatch(r"query_result\((.*)\)", variable["query"])[1]
    cases = [(choices, "", ["a", "b"])]
    for query in filter(find_team_metrics, queries):
        cases += [(query, ".*", ["a", "b"]), (query, "a", ["a"]), (query, "decant-system", [])]
    tests = []
    for query, selection, teams in cases:
        values = dict.fromkeys(find_team_metrics(query), 0 if query.endswith("== 0") else 1)
        # A panel that adds up the selected teams is tested before it does so.
        by_team = query.removeprefix("sum").replace("$namespace", selection)
        tests.append(expect_teams(query, make_series("a", values) + make_series("b", values), by_team, teams))
    yield {"tests": tests}


def main():
    suites = {"alerts": make_alert_tests, "teams": make_team_tests, "dashboard": make_dashboard_tests}[CHECK]()
    paths = [write_json(f"{CHECK}-{number}", suite) for number, suite in enumerate(suites)]
    result = subprocess.run(["promtool", "test", "rules", *paths], check=False, stdout=subprocess.DEVNULL)
    sys.exit(result.returncode)


main()
