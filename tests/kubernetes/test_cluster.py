"""The image and the chart on a real Kubernetes. `run` starts it."""

import json
import os
import secrets
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from commands import CHART, CUSTOM, DEPLOY, CommandError, run
from postgres import Postgres
from release import BRIDGE, LONG_CALLS, SHORT_CALLS, Release, Tally, until

THREE: dict[str, Any] = {
    "replicas": 3,
    "postgresql": {"urlSecret": {"name": "database"}},
    "config": {"limits": {"drain_seconds": 90}},
    "resources": {"requests": {"cpu": "50m"}},
    "bridges": [BRIDGE],
}


@pytest.fixture(scope="session")
def postgres() -> Iterator[Postgres]:
    server = Postgres()
    yield server
    server.stop()


@pytest.fixture
def release(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Release]:
    made, failed = Release(f"test-{secrets.token_hex(3)}", tmp_path), request.session.testsfailed
    yield made
    if request.session.testsfailed > failed:
        made.describe()
    made.kubectl("delete", "statefulsets,deployments,jobs,pods", "--all", "--now")


def issue(folder: Path, name: str, names: str, issuer: str = "") -> dict[str, str]:
    """Makes a certificate with OpenSSL, and returns the files that cert-manager would write. Without an issuer it is an authority."""
    key, certificate = folder / f"{name}.key", folder / f"{name}.pem"
    line = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}"]
    if issuer:
        line += ["-CA", f"{folder / issuer}.pem", "-CAkey", f"{folder / issuer}.key", "-addext", "basicConstraints=CA:FALSE"]
    run(*line, "-addext", f"subjectAltName={names}", "-keyout", key, "-out", certificate)
    return {"tls.key": key.read_text(), "tls.crt": certificate.read_text(), "ca.crt": (folder / f"{issuer or name}.pem").read_text()}


def test_an_install_without_values_serves_and_keeps_its_keys(release: Release) -> None:
    release.restrict()
    release.provide_volume()
    notes = release.helm("install", "aesp", CHART)
    commands = [line for line in notes.splitlines() if line.startswith("  ")]
    # The commands of the notes as they stand, with time for the port to be forwarded.
    script = "\n".join([f"cd {release.folder}", "exec >log 2>&1", "trap 'kill $!' EXIT", *commands[:-1], "sleep 5", commands[-1]])
    run("bash", "-ec", script)
    assert "platform-admin" in (release.folder / "log").read_text()
    with pytest.raises(CommandError, match="executable file not found"):
        release.kubectl("exec", "aesp-0", "--", "sh")
    with pytest.raises(CommandError, match="this program is started by aesp"):
        release.kubectl("exec", "aesp-0", "--", "aesp-saml")

    def keys() -> list[dict[str, str]]:
        return [release.secret(f"aesp-{name}") for name in ("master-key", "cluster", "ca", "admin")]

    generated = keys()
    release.onboard({})
    assert "governed" in release.call("governed")
    with pytest.raises(CommandError, match="INSUFFICIENT_PERMISSIONS"):
        release.call("governed", release.admin("account", "create", "other", "-t", "acme", "--role", "agent")["api_key"])

    release.kubectl("scale", "statefulset/aesp", "--replicas", "2")
    until(
        "a second pod says why it can't start", lambda: "another container has the LMDB store" in json.dumps(release.get("pod", "aesp-1"))
    )
    release.kubectl("scale", "statefulset/aesp", "--replicas", "1")

    release.helm("rollback", "aesp", "1")
    release.helm("uninstall", "aesp")
    until("the pods are gone", lambda: not release.pods())
    release.deploy({"bridges": [BRIDGE]})
    release.settle(1)
    assert keys() == generated
    until("the old agent's call succeeds", lambda: "again" in release.call("again"))
    assert release.audited()


@pytest.mark.parametrize("example", ["development", "postgresql", "production"])
def test_the_examples_pass_pod_security_restricted(release: Release, example: str) -> None:
    release.kubectl("label", "namespace", release.namespace, "pod-security.kubernetes.io/warn=restricted")
    values = DEPLOY / f"helm/examples/{example}.yaml"
    rendered = release.helm("template", "aesp", CHART, "--values", values).split("\n---\n")
    built_in = [one for one in rendered if not any(f"\nkind: {kind}\n" in one for kind in CUSTOM)]
    release.kubectl("create", "--dry-run=server", "--warnings-as-errors", "--filename", "-", given="\n---\n".join(built_in))


def test_mounted_certificates_rotate_without_a_restart(release: Release) -> None:
    def certificates(authority: str) -> dict[str, str]:
        issue(release.folder, authority, "DNS:authority.example")
        release.log_in(issue(release.folder, "admin", f"DNS:admin.aesp.{release.namespace}.aesp.internal", authority))
        names = f"URI:spiffe://aesp.local/node/aesp-0,DNS:aesp.{release.namespace}.svc.cluster.local"
        return issue(release.folder, "node", names, authority)

    release.restrict()
    release.provide_volume()
    release.kubectl("create", "secret", "generic", "issued")
    release.write_secret("issued", certificates("first"))
    release.deploy({"certManager": {"issuer": "absent"}}, overlay=True)
    release.settle(1)
    until("the administrator logs in", lambda: release.admin("whoami"))
    before, second = release.pods(), certificates("second")
    with pytest.raises(CommandError):
        release.admin("whoami")
    release.write_secret("issued", second)
    until("the node shows and trusts certificates of the second authority", lambda: release.admin("whoami"))
    assert release.pods() == before


def test_neighbours_in_plain_http_and_a_restore_under_another_user_id(release: Release) -> None:
    user = 1000700000
    neighbour = f"http://neighbour.{release.namespace}.svc:8080"
    serve = ["python3", "/neighbour.py", "--listen"]
    values = {
        "podSecurityContext": {"runAsUser": user, "runAsGroup": user, "fsGroup": user},
        "resources": {"requests": {"cpu": "50m"}},
        "preStopSeconds": 0,
        "names": {"image": "localhost/names:1", "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}}},
        "sidecars": [{"name": "proxy", "image": "localhost/tools:1", "command": [*serve, "127.0.0.1:8080"]}],
        "config": {
            "backup": {"target": "file:///var/lib/aesp-store/backups"},
            "bridge": {"plain_http_hosts": ["*.svc"]},
            "telemetry": {"otlp_endpoint": neighbour, "sample_ratio": 1},
            "alerts": {"receivers": [{"name": "ops", "target": neighbour}]},
            "audit": {"sinks": [{"name": "logs", "kind": "otlp", "target": neighbour}]},
        },
    }
    until("pods can be created", lambda: release.get("serviceaccount", "default"))
    release.kubectl(
        "run", "neighbour", "--image", "localhost/tools:1", "--port", "8080", "--expose", "--command", "--", *serve, "0.0.0.0:8080"
    )
    release.restrict()
    release.provide_volume()
    os.chown(release.store, user, user)
    release.deploy(values)
    release.settle(1)
    release.log_in(release.secret("aesp-admin"))
    until("the administrator logs in", lambda: release.admin("whoami"))
    release.onboard(values)
    assert "traced" in release.call("traced")
    release.admin("alert", "receivers", "test", "ops")
    paths = {"/v1/traces", "/v1/logs", "/api/v2/alerts"}
    until("the neighbour gets spans, events and alerts", lambda: paths <= set(release.kubectl("logs", "neighbour").split()))
    release.kubectl("exec", "--stdin", "aesp-0", "--", "aesp", "privacy", "scan", "--names", "http://127.0.0.1:5002", given='"Ada"\n')
    until("the sidecar is asked for names", lambda: "/analyze" in release.kubectl("logs", "aesp-0", "--container", "names"))

    release.admin("backup", "now", "--wait", "600")
    release.kubectl("exec", "aesp-0", "--", "aesp", "drill")
    values["bridges"] = [BRIDGE]
    notes = release.deploy({**values, "restore": {"at": "latest", "into": "second"}})
    commands = [line for line in notes.splitlines() if line.startswith("  kubectl")]
    assert "events_verified" in run("bash", "-ec", "\n".join(commands))
    assert not release.pods()
    with pytest.raises(CommandError, match="set storeName to second"):
        release.deploy(values)
    mounts = [{"name": "store", "mountPath": "/volume"}]
    remove = {"name": "remove", "image": "localhost/tools:1", "command": ["rm", "-rf", "/volume/store"], "volumeMounts": mounts}
    release.deploy({**values, "storeName": "second", "initContainers": [remove]})
    release.settle(1)
    assert not (release.store / "store").exists()
    until("the old agent's call succeeds", lambda: "restored" in release.call("restored"))
    release.audited()
    assert "store.restored" in (release.folder / "export.jsonl").read_text()


def start_on(postgres: Postgres, release: Release, values: dict[str, Any]) -> None:
    release.restrict()
    release.create_url_secret("database", postgres.create(release.namespace))
    change(release, {**values, "bridges": []})
    release.log_in(release.secret("aesp-admin"))
    until("the administrator logs in", lambda: release.admin("whoami"))
    release.onboard(values)


def change(release: Release, values: dict[str, Any]) -> None:
    release.deploy(values)
    release.settle(values["replicas"])


def test_a_restored_database_is_drilled_and_adopted(release: Release, postgres: Postgres) -> None:
    values = {**THREE, "replicas": 1, "preStopSeconds": 0}
    start_on(postgres, release, values)
    erased = release.admin("tenant", "create", "erased")["tenant_id"]
    copy = postgres.copy(release.namespace, f"{release.namespace}-copy")
    release.admin("key", "destroy", "--tenant", "erased", "--confirm", "erased")
    release.kubectl("exec", "aesp-0", "--", "aesp", "drill", "--restored", copy)
    assert release.admin("backup", "status")["last_drill"]["passed"]

    release.create_url_secret("restored", copy)
    values["postgresql"] = {"urlSecret": {"name": "restored"}}
    notes = release.deploy({**values, "restore": {"adopt": True, "laterSecret": {"name": "database"}}})
    commands = [line for line in notes.splitlines() if line.startswith("  kubectl")]
    output = run("bash", "-ec", "\n".join(commands))
    assert erased in output
    assert postgres.password not in output
    assert not release.pods()
    change(release, values)
    until("the old agent's call succeeds", lambda: "restored" in release.call("restored"))
    export = release.folder / "acme.jsonl"
    release.admin("audit", "export", "-f", export, "-t", "acme")
    run("aesp", "audit", "verify", export)
    assert "store.restored" in export.read_text()


def roll(release: Release, values: dict[str, Any]) -> None:
    before = release.pods()
    change(release, {**values, "podAnnotations": {"rolled": "yes"}})
    assert not set(before.values()) & set(release.pods().values())


def report(name: str, tally: Tally) -> None:
    failed = f"{tally.failures.total()} failed {dict(tally.failures) or ''}"
    print(f"\n{name}: {len(tally.events)} calls answered, {failed}", end=" ", flush=True)


def under_load(release: Release, name: str, step: Callable[[], object]) -> Tally:
    with release.load(SHORT_CALLS, 0.2) as tally:
        tally.await_more()
        step()
        tally.await_more()
    report(name, tally)
    return tally


def test_no_call_fails_in_planned_steps(release: Release, postgres: Postgres) -> None:
    start_on(postgres, release, THREE)
    rolled = {**THREE, "podAnnotations": {"rolled": "yes"}}

    def rotate_cluster_secret() -> None:
        before, old, new = release.pods(), release.secret("aesp-cluster")["cluster.secret"], f"{secrets.token_hex(32)}\n"
        for count, text in enumerate([old + new, new + old, new], 1):
            release.write_secret("aesp-cluster", {"cluster.secret": text})
            until(
                "all pods load it", lambda n=count: all(release.kubectl("logs", pod).count("gossip secrets loaded") == n for pod in before)
            )
        assert release.pods() == before

    def scale(replicas: int) -> None:
        change(release, {**rolled, "replicas": replicas})
        until(
            "all nodes own shards", lambda: [one["shards"] > 0 for one in release.admin("cluster", "status")["nodes"]] == [True] * replicas
        )

    def delete_pod() -> None:
        release.kubectl("delete", "pod", "aesp-0")
        release.kubectl("wait", "--for", "create", "pod/aesp-0")
        release.settle(2)

    def roll_bridges() -> None:
        release.kubectl("rollout", "restart", "deployment/aesp-bridge-tools")
        release.kubectl("rollout", "status", "deployment/aesp-bridge-tools")

    steps: dict[str, Callable[[], object]] = {
        "roll 3 replicas": lambda: roll(release, THREE),
        "rotate the cluster secret": rotate_cluster_secret,
        "scale 3 to 5": lambda: scale(5),
        "scale 5 to 2": lambda: scale(2),
        "delete a pod": delete_pod,
        "roll the bridges": roll_bridges,
    }
    with release.load(LONG_CALLS, 60) as long:
        until("a long call is answered", lambda: long.events)
        tallies = [long, *(under_load(release, name, step) for name, step in steps.items())]
    report("calls of a minute, during all steps", long)
    assert {event for tally in tallies for event in tally.events} <= release.audited()
    assert not [tally.failures for tally in tallies if tally.failures]
    assert not any(restarts for _, restarts in release.pods().values())


def test_control_a_roll_without_prestop_and_drain_loses_calls(release: Release, postgres: Postgres) -> None:
    abrupt = {**THREE, "preStopSeconds": 0, "config": {"limits": {"drain_seconds": 0}}}
    start_on(postgres, release, abrupt)
    tally = under_load(release, "roll 3 replicas without preStop and drain", lambda: roll(release, abrupt))
    assert tally.failures
    assert set(tally.events) <= release.audited()
