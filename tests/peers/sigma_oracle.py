"""Evaluates Sigma rules, as pySigma parses them, over flat events.

Usage: sigma_oracle.py FILE, where FILE is JSON with `yaml` and `events` (`at` is in seconds).
Prints, for each rule, the indexes of the events that it matches; for a correlation, those after which it holds for the event's group.
"""

import json
import operator
import re
import sys
from pathlib import Path
from typing import Any

from sigma import conditions, types
from sigma.collection import SigmaCollection
from sigma.correlations import SigmaCorrelationCondition, SigmaCorrelationRule
from sigma.rule import SigmaRule

Event = dict[str, Any]


def fits(value: types.SigmaType, found: str | None, field: str) -> bool:
    """Returns whether the value of an event's field is the one that a rule asks for."""
    if isinstance(value, types.SigmaExists):
        return bool(value.exists) == (found is not None)
    if found is None:
        # Only further fields can be both present and empty.
        empty = isinstance(value, types.SigmaString) and len(value) == 0
        return isinstance(value, types.SigmaNull) or (empty and not field.startswith("field:"))
    if isinstance(value, types.SigmaRegularExpression):
        return re.search(str(value.regexp), found, sum(re.RegexFlag[flag.name] for flag in value.flags)) is not None
    if isinstance(value, types.SigmaString):
        case = 0 if isinstance(value, types.SigmaCasedString) else re.IGNORECASE
        return re.fullmatch(str(value.to_regex().regexp), found, re.DOTALL | case) is not None
    return not isinstance(value, types.SigmaNull) and str(value).lower() == found.lower()


def holds(node: object, event: Event) -> bool:
    """Evaluates a condition tree."""
    if isinstance(node, conditions.ConditionFieldEqualsValueExpression):
        return fits(node.value, event.get(node.field), node.field)
    if not isinstance(node, conditions.ConditionItem):
        raise TypeError(node)
    results = [holds(argument, event) for argument in node.args]
    if isinstance(node, conditions.ConditionNOT):
        return not results[0]
    return all(results) if isinstance(node, conditions.ConditionAND) else any(results)


def correlates(rule: SigmaCorrelationRule, matched: list[set[int]], events: list[Event], last: int) -> bool:
    """Returns whether a correlation holds for the group of the event `last`, given the events that each of its rules matches."""
    if not isinstance(rule.condition, SigmaCorrelationCondition):
        raise TypeError(rule.condition)
    now = events[last]
    recent = (place for place in range(last + 1) if events[place]["at"] > now["at"] - rule.timespan.seconds)
    window = [place for place in recent if all(events[place].get(name) == now.get(name) for name in rule.group_by or [])]
    hits = [events[place] for place in window if any(place in one for one in matched)]
    rest = iter(window)
    counts = {
        "EVENT_COUNT": len(hits),
        "VALUE_COUNT": len({event.get(str(rule.condition.fieldref)) for event in hits} - {None}),
        "TEMPORAL": sum(not one.isdisjoint(window) for one in matched),
        "TEMPORAL_ORDERED": sum(any(place in one for place in rest) for one in matched),
    }
    compare = {"GT": operator.gt, "GTE": operator.ge}[rule.condition.op.name]
    return bool(compare(counts[rule.type.name], rule.condition.count))


def hits_of(rule: object, events: list[Event]) -> set[int]:
    """Returns the indexes of a rule's or a correlation's events."""
    if isinstance(rule, SigmaCorrelationRule):
        matched = [hits_of(reference.rule, events) for reference in rule.rules or []]
        return {place for place in range(len(events)) if correlates(rule, matched, events, place)}
    if not isinstance(rule, SigmaRule):
        raise TypeError(rule)
    trees = [condition.parsed for condition in rule.detection.parsed_condition]
    return {place for place, event in enumerate(events) if any(holds(tree, event) for tree in trees)}


if __name__ == "__main__":
    asked = json.loads(Path(sys.argv[1]).read_bytes())
    collection = SigmaCollection.from_yaml(asked["yaml"])
    collection.resolve_rule_references()
    print(json.dumps({rule.name: sorted(hits_of(rule, asked["events"])) for rule in collection.get_output_rules()}))
