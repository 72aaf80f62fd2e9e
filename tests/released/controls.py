"""Makes the rows of privacy, cost, threat detection and compliance, for make_fixture.py."""

import json
from datetime import UTC, datetime, timedelta

from stage import Stage, contract, until, write

# What these print does not depend on the time.
LISTINGS = [
    "-t acme privacy status",
    "-t acme privacy consent show --subject C-17",
    "-t acme privacy consent show --subject C-18",
    "-t acme cost settings",
    "-t acme cost card show 1",
    "-t acme cost statement",
    "-t acme cost report --start 2020-01-01 --end 2100-01-01 --by month,cost-center,project,tool",
    "-t acme tenant config history threat.playbooks",
]
FRAMEWORK = """
id = "internal"
name = "Our security standard"

[[controls]]
id = "IAM-1"
title = "API keys are replaced"
responsibility = "shared"
checks = ["api-key-age"]
"""


def call(stage: Stage, key: str, tool: str, **arguments: str) -> str:
    """Calls a tool in a session that stays open, and returns the answer as text."""
    session = stage.aesp("session create", key=key)["session_id"]
    return json.dumps(stage.aesp(f"call {tool} --session {session} --args", json.dumps(arguments), key=key))


def privacy(stage: Stage, keys: dict[str, str]) -> None:
    """Has an address tokenised, and leaves consent given and withdrawn, and a subject's request open."""
    rules = 'presets = ["gdpr"]\n[[types]]\nname = "EMPLOYEE_ID"\npatterns = ["EMP-[0-9]{6}"]\n'
    rules += '[[rules]]\ntypes = ["EMPLOYEE_ID"]\ndirection = "results"\naction = "redact"\n'
    stage.aesp("-t acme privacy enable -f", write("privacy.toml", rules))
    until(lambda: "<EMAIL_ADDRESS_" in call(stage, keys["agent"], "s_read", path="ada@example.org"))
    until(lambda: "EMAIL_ADDRESS" in str(stage.aesp("-t acme privacy inventory")))

    parameters = {"type": "object", "properties": {"customer": {"type": "string"}}}
    tags = ["data-purpose:marketing", "data-subject:/customer"]
    stage.aesp("-t acme tool create -f", contract("advertise", parameters=parameters, tags=tags))
    stage.aesp("-t acme tool activate advertise 1.0.0")
    for subject in ["C-17", "C-18"]:
        stage.aesp(f"-t acme privacy consent give --subject {subject} --purpose marketing --source form")
    stage.aesp("-t acme privacy consent withdraw --subject C-18")
    stage.aesp("-t acme privacy request open export --subject C-17")


def cost(stage: Stage, keys: dict[str, str]) -> None:
    """Closes the last month, and spends half of a budget that never renews."""
    stage.aesp("-t acme cost settings --currency EUR --time-zone Europe/Berlin --share platform")
    stage.aesp("-t acme cost card add", write("prices.csv", "tool,unit,price\ns_stat,call,1\n"))
    stage.aesp("-t acme cost assign frugal --cost-center support --project chat")
    stage.aesp("-t acme cost budget set two-calls --for principal:frugal --period never --amount 2")
    call(stage, keys["frugal"], "s_stat")

    last_month = datetime.now(UTC).replace(day=1) - timedelta(days=2)
    usage = f"key,resource,quantity,unit,time,cost,cost_center\ninv-1,gpu,12,hour,{last_month:%Y-%m-%d},30.00,labs\n"
    stage.aesp("-t acme cost record", write("usage.csv", usage))
    stage.aesp(f"-t acme cost close {last_month:%Y-%m} -f statement.json --yes")


def threats(stage: Stage, keys: dict[str, str]) -> None:
    """Calls a destination that a feed lists, so that an incident opens and a playbook acts."""
    playbook = {"name": "watch", "rules": ["known-bad-destination"], "actions": [{"action": "capture"}]}
    stage.aesp("-t acme tenant config set threat.playbooks", json.dumps([playbook]))
    call(stage, keys["agent"], "s_read", path="https://evil.example/page")
    until(lambda: "capture" in str(stage.aesp("-t acme threat status")))
    stage.aesp("-t acme threat contain quarantine_tool large")


def compliance(stage: Stage) -> None:
    """Adds a framework, a limit, an exception and a profile, and records the results of the checks."""
    stage.aesp("-t acme compliance framework add", write("framework.toml", FRAMEWORK))
    stage.aesp("-t acme compliance limit api-key-age 90d")
    stage.aesp("-t acme compliance exception add admin-mfa --owner ada --reason planned --for 90d")
    stage.aesp("-t acme compliance check")
    stage.aesp("-t sandbox compliance profile apply gdpr --yes")
