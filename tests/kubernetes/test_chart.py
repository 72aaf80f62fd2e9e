"""Checks of the chart and the compose file that need no cluster."""

import json
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml
from commands import CHART, CLUSTER_FILE, CUSTOM, DEPLOY, CommandError, run

EXAMPLES = DEPLOY / "helm/examples"
CLUSTERED = f"foundationdb.clusterFile={CLUSTER_FILE}"
VARIANTS = {
    "default": [],
    "development": ["--values", str(EXAMPLES / "development.yaml")],
    "production": ["--values", str(EXAMPLES / "production.yaml")],
    "ingress": ["--set", f"{CLUSTERED},replicas=3,ingress.host=a.example,config.backup.target=file:///b,config.backup.drill_hours=0"],
}


def render(*arguments: str) -> list[dict[str, Any]]:
    return [one for one in yaml.safe_load_all(run("helm", "template", "aesp", CHART, *arguments)) if one]


@pytest.mark.parametrize("variant", VARIANTS)
def test_kubernetes_and_the_host_accept_what_is_rendered(variant: str, tmp_path: Path) -> None:
    run("helm", "lint", "--strict", CHART, *VARIANTS[variant])
    objects = render(*VARIANTS[variant])
    for one in objects:
        if one["kind"] not in CUSTOM:
            kubernetes_validate.validate(one, "1.34", strict=True)
    [text] = [one["data"]["aesp.toml"] for one in objects if "aesp.toml" in one.get("data", {})]
    (tmp_path / "aesp.toml").write_text(text)
    run("env", "AESP_LISTEN__PEERS=127.0.0.1:9444", "aesp", "config", "show", "--config", tmp_path / "aesp.toml")


def test_production_has_every_part_and_no_generated_key() -> None:
    objects = render(*VARIANTS["production"])
    assert {one["kind"] for one in objects} >= {*CUSTOM, "HorizontalPodAutoscaler", "PodDisruptionBudget", "NetworkPolicy", "Deployment"}
    assert [one["metadata"]["name"] for one in objects if one["kind"] == "Secret"] == ["aesp-cluster"]


@pytest.mark.parametrize("arguments", [["--is-upgrade"], ["--set", "secrets.generate=false"]])
def test_no_key_is_generated(arguments: list[str]) -> None:
    assert not [one for one in render(*arguments) if one["kind"] == "Secret"]


@pytest.mark.parametrize(
    ("values", "flags"),
    [
        ("replicas=1", []),
        ("allowPrograms=true,bridges[0].args[0]=--tls12-host=a.example", ["--allow-programs", "--tls12-host=a.example"]),
        ("servers.time.command=mcp-server-time", ["--file", "/etc/aesp/servers/mcp.json"]),
    ],
)
def test_a_bridge_has_a_file_only_for_servers_of_its_own(values: str, flags: list[str]) -> None:
    objects = render("--set", f"bridges[0].name=tools,bridges[0].{values}")
    [pod] = [one["spec"]["template"]["spec"] for one in objects if one["kind"] == "Deployment"]
    [container] = pod["containers"]
    assert container["command"] == ["/usr/local/bin/aesp", "runtime", "mcp", "--runtime-id", "tools", *flags]
    has_file = any("mcp.json" in one["data"] for one in objects if one["kind"] == "ConfigMap")
    assert has_file == ("--file" in flags) == any(volume["name"] == "servers" for volume in pod["volumes"])
    assert [mount["name"] for mount in container["volumeMounts"]] == [volume["name"] for volume in pod["volumes"]]


def test_the_grace_period_follows_the_drain() -> None:
    [nodes] = [one for one in render("--set", "config.limits.drain_seconds=100,preStopSeconds=7") if one["kind"] == "StatefulSet"]
    assert nodes["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] == 7 + 2 * 100 + 30


@pytest.mark.parametrize(
    ("values", "said"),
    [
        ("replicas=3", "LMDB serves one replica"),
        ("autoscaling.enabled=true", "LMDB serves one replica"),
        (f"{CLUSTERED},autoscaling.enabled=true,autoscaling.maxReplicas=2", "above maxReplicas"),
        (f"{CLUSTERED},foundationdb.clusterFileConfigMap=x", "only one of"),
        ("gateway.grpcHost=a.example", "parentRefs"),
        ("replicaCount=3", "replicaCount"),
        ("replicas=many", "replicas"),
        ("foundationdb.clusterFile=/etc/fdb.cluster", "clusterFile"),
        ("hosts[0]=https://a.example", "hosts"),
        ("bridges[0].allowPrograms=true", "name"),
    ],
)
def test_wrong_values_are_refused(values: str, said: str) -> None:
    with pytest.raises(CommandError) as refusal:
        render("--set", values)
    assert said in str(refusal.value).partition("\n")[2]


def test_the_compose_file_is_valid_and_its_init_works(tmp_path: Path) -> None:
    services = json.loads(run("docker-compose", "-f", DEPLOY / "compose.yaml", "--profile", "init", "config", "--format", "json"))[
        "services"
    ]
    init = [part for part in services["init"]["command"] if not part.startswith("--store=")]
    run("aesp", *init, "--data-dir", tmp_path / "data")
    for name in ("n1", "n2", "n3"):
        variables = [f"{key}={value}" for key, value in services[name]["environment"].items()]
        config = json.loads(run("env", *variables, "aesp", "config", "show", "--config", tmp_path / "data/aesp.toml", "-o", "json"))
        assert (config["node"]["name"], config["cluster"]["advertise"]) == (name, f"{name}:9444")
