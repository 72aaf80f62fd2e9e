"""Checks of the chart and the compose file that need no cluster."""

import json
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import tomllib
import yaml
from commands import CHART, CLUSTER_FILE, CUSTOM, DEPLOY, CommandError, run

EXAMPLES = DEPLOY / "helm/examples"
CLUSTERED = f"foundationdb.clusterFile={CLUSTER_FILE}"
POSTGRESQL = "postgresql.urlSecret.name=database"
ADOPT = f"{POSTGRESQL},restore.adopt=true"
URL = "postgres://aesp@db.example/aesp"
BACKUP = "config.backup.target=file:///b,config.backup.drill_hours=0"
RESTORE = "restore.at=latest,restore.into=second"
SIDECAR = "sidecars[0].name=proxy,sidecars[0].image=proxy"
VARIANTS = {
    "default": [],
    "development": ["--values", str(EXAMPLES / "development.yaml")],
    "production": ["--values", str(EXAMPLES / "production.yaml")],
    "postgresql": ["--values", str(EXAMPLES / "postgresql.yaml")],
    "postgresql-without-secret": ["--set", f"replicas=2,config.store.path={URL}"],
    "adopt": ["--set", f"{ADOPT},restore.laterSecret.name=old"],
    "ingress": ["--set", f"{CLUSTERED},replicas=3,ingress.host=a.example,{BACKUP}"],
    "neighbours": [
        "--set",
        f"names.image=names,{SIDECAR},bridges[0].name=tools,bridges[0].sidecars[0].name=a,bridges[0].sidecars[0].image=a",
    ],
    "restore": ["--set", f"{BACKUP},{RESTORE}"],
    "drills-foundationdb": ["--set", f"{CLUSTERED},config.backup.target=file:///b,config.backup.fdb.drill_cluster=/drill.cluster"],
    "restored": ["--set", "storeName=second"],
    "restore-foundationdb": ["--set", f"{CLUSTERED},{BACKUP},{RESTORE},{SIDECAR},foundationdb.externalClientImages[0]=new"],
}


def render(*arguments: str) -> list[dict[str, Any]]:
    return [one for one in yaml.safe_load_all(run("helm", "template", "aesp", CHART, *arguments)) if one]


def pod_of(kind: str, objects: list[dict[str, Any]]) -> dict[str, Any]:
    [pod] = [one["spec"]["template"]["spec"] for one in objects if one["kind"] == kind]
    return pod


def config_of(objects: list[dict[str, Any]]) -> dict[str, Any]:
    [text] = [one["data"]["aesp.toml"] for one in objects if "aesp.toml" in one.get("data", {})]
    return tomllib.loads(text)


@pytest.mark.parametrize("variant", VARIANTS)
def test_kubernetes_and_the_host_accept_what_is_rendered(variant: str, tmp_path: Path) -> None:
    run("helm", "lint", "--strict", CHART, *VARIANTS[variant])
    objects = render(*VARIANTS[variant])
    for one in objects:
        if one["kind"] not in CUSTOM:
            kubernetes_validate.validate(one, "1.34", strict=True)
        if pod := one.get("spec", {}).get("template", {}).get("spec"):
            containers = pod.get("initContainers", []) + pod["containers"]
            mounted = {mount["name"] for container in containers for mount in container.get("volumeMounts", [])}
            assert mounted <= {volume["name"] for volume in pod["volumes"]}
    [text] = [one["data"]["aesp.toml"] for one in objects if "aesp.toml" in one.get("data", {})]
    (tmp_path / "aesp.toml").write_text(text)
    [node] = pod_of("StatefulSet", objects)["containers"]
    secret = [f"AESP_STORE__PATH={URL}" for one in node["env"] if one["name"] == "AESP_STORE__PATH"]
    run("env", "AESP_LISTEN__PEERS=127.0.0.1:9444", *secret, "aesp", "config", "show", "--config", tmp_path / "aesp.toml")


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
    assert nodes["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] == 7 + 100 + 60


def test_a_bridge_has_time_to_drain() -> None:
    pod = pod_of("Deployment", render("--set", "bridges[0].name=tools,bridges[0].drainSeconds=600"))
    assert {"name": "AESP_DRAIN_SECONDS", "value": "600"} in pod["containers"][0]["env"]
    assert pod["terminationGracePeriodSeconds"] > 600 + 6


def test_sidecars_start_first_and_outlive_the_node() -> None:
    objects = render("--set", f"names.image=names,{SIDECAR},initContainers[0].name=once,initContainers[0].image=once")
    started = pod_of("StatefulSet", objects)["initContainers"]
    assert [(one["name"], one.get("restartPolicy")) for one in started] == [
        ("proxy", "Always"),
        ("once", None),
        ("store", None),
        ("names", "Always"),
    ]
    assert all(one["securityContext"]["capabilities"] == {"drop": ["ALL"]} for one in started)
    assert config_of(objects)["privacy"]["names_endpoint"] == f"http://{started[-1]['args'][1]}"


def test_nodes_and_bridges_have_their_own_affinity() -> None:
    def zone(name: str) -> dict[str, Any]:
        terms = [{"matchExpressions": [{"key": "zone", "operator": "In", "values": [name]}]}]
        return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}

    values = {"affinity": zone("a"), "bridges": [{"name": "tools", "affinity": zone("b")}]}
    objects = render("--set", f"{BACKUP},{RESTORE}", "--set-json", json.dumps(values))
    assert pod_of("StatefulSet", objects)["affinity"] == zone("a")
    assert pod_of("Job", objects)["affinity"]["nodeAffinity"] == zone("a")["nodeAffinity"]
    assert pod_of("Deployment", objects)["affinity"] == zone("b")


@pytest.mark.parametrize("user", [1000700000, None])
def test_the_user_id_is_free(user: int | None) -> None:
    ids = dict.fromkeys(["runAsUser", "runAsGroup", "fsGroup"], user)
    text = run("helm", "template", "aesp", CHART, *VARIANTS["production"], "--values", "-", given=json.dumps({"podSecurityContext": ids}))
    assert "65532" not in text
    assert ('fs-group: "1000700000"' in text) == bool(user)
    for kind in ("StatefulSet", "Deployment"):
        context = pod_of(kind, [one for one in yaml.safe_load_all(text) if one])["securityContext"]
        assert {key: context.get(key) for key in ids} == ids
        assert context["runAsNonRoot"]


def test_further_client_libraries_land_where_the_node_looks() -> None:
    objects = render("--set", f"{CLUSTERED},foundationdb.externalClientImages={{old,new}}")
    directory = config_of(objects)["store"]["fdb"]["external_client_directory"]
    pod = pod_of("StatefulSet", objects)
    copies = {Path(one["command"][-1]) for one in pod["initContainers"] if one["image"] in {"old", "new"}}
    assert [(str(copy.parent), copy.suffix) for copy in copies] == [(directory, ".so")] * 2
    assert {"name": "external-clients", "mountPath": directory} in pod["containers"][0]["volumeMounts"]


@pytest.mark.parametrize(
    ("values", "arguments"),
    [
        (f"{BACKUP},{RESTORE}", "restore --at latest --into /var/lib/aesp-store/second"),
        (f"{CLUSTERED},autoscaling.enabled=true,{BACKUP},{RESTORE}", "restore --at latest --prefix second"),
        ("restore.file=/all.export,restore.into=second", "store import --file /all.export"),
    ],
)
def test_a_restore_stops_the_nodes_and_makes_no_master_key(values: str, arguments: str) -> None:
    objects = render("--set", values)
    [container] = pod_of("Job", objects)["containers"]
    assert container["args"] == arguments.split()
    assert ({"name": "AESP_STORE__PATH", "value": "lmdb:/var/lib/aesp-store/second"} in container["env"]) == ("import" in arguments)
    assert [one["spec"]["replicas"] for one in objects if one["kind"] == "StatefulSet"] == [0]
    assert "aesp-master-key" not in [one["metadata"]["name"] for one in objects]


def test_an_upgrade_does_not_restore_into_the_first_store() -> None:
    with pytest.raises(CommandError, match="must name a new store"):
        render("--is-upgrade", "--set", f"{BACKUP},restore.at=latest,restore.into=store")


def test_replicas_on_postgresql_take_the_url_from_a_secret_and_need_no_volume() -> None:
    objects = render("--set", f"{POSTGRESQL},postgresql.urlSecret.key=url,replicas=3")
    pod = pod_of("StatefulSet", objects)
    url = {"name": "AESP_STORE__PATH", "valueFrom": {"secretKeyRef": {"name": "database", "key": "url"}}}
    containers = pod["initContainers"] + pod["containers"]
    assert [(one["name"], url in one["env"]) for one in containers] == [("store", True), ("aesp", True)]
    assert {"name": "peers", "containerPort": 9444} in pod["containers"][0]["ports"]
    assert "cluster" in config_of(objects)
    assert "store" not in config_of(objects)
    kinds = {one["kind"] for one in objects}
    assert "PodDisruptionBudget" in kinds
    assert "PersistentVolumeClaim" not in kinds


@pytest.mark.parametrize(
    ("values", "arguments", "secrets"),
    [
        (ADOPT, "store adopt", ["database"]),
        (
            f"{ADOPT},restore.laterSecret.name=old,restore.noVerify=true",
            "store adopt --later=env:LATER_URL --no-verify",
            ["database", "old"],
        ),
        (f"{POSTGRESQL},restore.file=/all.export", "store import --file /all.export", ["database"]),
    ],
)
def test_a_database_is_prepared_while_the_nodes_are_stopped(values: str, arguments: str, secrets: list[str]) -> None:
    objects = render("--set", values)
    [container] = pod_of("Job", objects)["containers"]
    assert container["args"] == arguments.split()
    urls = [one for one in container["env"] if one["name"].startswith(("AESP_STORE", "LATER_URL"))]
    assert [one["valueFrom"]["secretKeyRef"]["name"] for one in urls] == secrets
    assert [one["spec"]["replicas"] for one in objects if one["kind"] == "StatefulSet"] == [0]
    assert "aesp-master-key" not in [one["metadata"]["name"] for one in objects]


def test_a_restored_store_is_served_and_never_created() -> None:
    objects = render(*VARIANTS["restored"])
    assert config_of(objects)["store"]["path"] == "lmdb:/var/lib/aesp-store/second"
    assert "initContainers" not in pod_of("StatefulSet", objects)
    assert config_of(render("--set", f"{CLUSTERED},storeName=second,config.store.fdb.prefix=first"))["store"]["fdb"]["prefix"] == "second"


@pytest.mark.parametrize(
    ("values", "said"),
    [
        ("replicas=3", "LMDB serves one replica"),
        ("autoscaling.enabled=true", "LMDB serves one replica"),
        (f"{CLUSTERED},autoscaling.enabled=true,autoscaling.maxReplicas=2", "above maxReplicas"),
        (f"{CLUSTERED},foundationdb.clusterFileConfigMap=x", "only one of"),
        (f"{CLUSTERED},{POSTGRESQL}", "only one of"),
        (f"{POSTGRESQL},config.store.path={URL}", "only one of"),
        ("config.store.path=postgres://aesp:secret@db.example/aesp", "into a Secret"),
        (f"config.store.path={URL}?password=secret", "into a Secret"),
        (f"postgresql.urlSecret.name={URL}", "urlSecret"),
        (f"{POSTGRESQL},foundationdb.externalClientImages[0]=new", "has no effect"),
        (f"{POSTGRESQL},{BACKUP}", "only drill_hours"),
        (f"{POSTGRESQL},storeName=second", "has no effect"),
        (f"{POSTGRESQL},restore.at=latest", "restore.adopt"),
        (f"{POSTGRESQL},restore.laterSecret.name=old", "without restore.adopt"),
        (f"{ADOPT},restore.into=second", "has no effect"),
        (f"{ADOPT},restore.file=/all.export", "only one of"),
        ("restore.adopt=true", "is for PostgreSQL"),
        ("gateway.grpcHost=a.example", "parentRefs"),
        ("foundationdb.externalClientImages[0]=new", "has no effect"),
        ("names.image=names,config.privacy.names_endpoint=https://a.example", "only one of"),
        ("restore.at=latest", "needs restore.into"),
        (RESTORE, "needs config.backup.target"),
        (f"{BACKUP},{RESTORE},storeName=second", "must name a new store"),
        (f"{CLUSTERED},config.backup.target=file:///b", "config.backup.drill_hours to 0"),
        ("restore.into=second", "set storeName"),
        (f"{RESTORE},restore.file=/all.export", "only one of"),
        ("storeName=../other", "storeName"),
        ("sidecars[0].name=proxy", "image"),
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


@pytest.mark.parametrize(("file", "store"), [("compose.yaml", None), ("compose.postgresql.yaml", URL)])
def test_a_compose_file_is_valid_and_its_init_works(file: str, store: str | None, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text(f"POSTGRES_URL='{URL}'\n")
    compose = ["docker-compose", "-f", DEPLOY / file, "--env-file", tmp_path / "secret", "--profile", "init"]
    services = json.loads(run(*compose, "config", "--format", "json"))["services"]
    assert {services[name]["environment"].get("AESP_STORE__PATH") for name in ("n1", "n2", "n3")} == {store}
    assert services["init"].get("environment", {}).get("AESP_STORE__PATH") == store
    assert URL not in " ".join(services["init"]["command"])
    init = [part for part in services["init"]["command"] if not part.startswith("--store=")]
    run("aesp", *init, "--data-dir", tmp_path / "data")
    for name in ("n1", "n2", "n3"):
        variables = [f"{key}={value}" for key, value in services[name]["environment"].items()]
        config = json.loads(run("env", *variables, "aesp", "config", "show", "--config", tmp_path / "data/aesp.toml", "-o", "json"))
        assert (config["node"]["name"], config["cluster"]["advertise"]) == (name, f"{name}:9444")
