"""A release of the chart in a namespace of its own, and load on it."""

import asyncio
import base64
import itertools
import json
import os
import re
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import aesp
from commands import CHART, HERE, CommandError, run

BRIDGE = {"name": "tools", "image": "localhost/tools:1", "allowPrograms": True}
# For each session, how long each of its concurrent callers' first call takes. In a session with two, calls always overlap.
SHORT_CALLS = [[0.2]] * 8
LONG_CALLS = [[10.0], [20.0], [30.0, 60.0], [40.0, 50.0]]


def until(what: str, holds: Callable[[], object], seconds: float = 180) -> None:
    """Waits until something holds. A command that fails counts as not yet."""
    deadline, last = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if holds():
                return
        except CommandError as error:
            last = error
        time.sleep(1)
    raise TimeoutError(what) from last


@dataclass
class Tally:
    """The audit events of the calls that were answered, and the errors of the others."""

    events: list[str] = field(default_factory=list)
    failures: Counter[str] = field(default_factory=Counter)

    def await_more(self) -> None:
        """Waits until a further 50 calls have been answered."""
        enough = len(self.events) + 50
        until("calls are answered", lambda: len(self.events) >= enough)


class Release:
    """The release `aesp`. Its files, and the folder of its store, are in `folder`."""

    def __init__(self, namespace: str, folder: Path) -> None:
        self.namespace, self.folder, self.store = namespace, folder, folder / "store"
        self.endpoint = f"https://aesp.{namespace}.svc.cluster.local:9443"
        self.agent_key = ""
        self.store.mkdir()
        os.chown(self.store, 65532, 65532)
        self.kubectl("create", "namespace", namespace)

    def kubectl(self, *arguments: str, given: str = "") -> str:
        """Runs kubectl in the namespace."""
        return run("kubectl", "--namespace", self.namespace, *arguments, given=given)

    def get(self, *what: str) -> Any:
        """Returns an object or a list of them."""
        return json.loads(self.kubectl("get", *what, "--output", "json"))

    def helm(self, *arguments: str | Path, given: str = "") -> str:
        """Runs Helm in the namespace."""
        return run("env", f"HELM_PLUGINS={HERE}", "helm", "--namespace", self.namespace, *arguments, given=given)

    def deploy(self, values: dict[str, Any], *, overlay: bool = False) -> str:
        """Installs or upgrades, and returns the notes."""
        extra = ["--post-renderer", "overlay"] if overlay else []
        return self.helm("upgrade", "--install", "aesp", CHART, "--values", "-", *extra, given=json.dumps(values))

    def restrict(self) -> None:
        """Enforces the Pod Security Standard "restricted"."""
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")

    def provide_volume(self) -> None:
        """Does what a provisioner would do for the claim."""
        claim = {"namespace": self.namespace, "name": "aesp"}
        spec = {"capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(self.store)}, "claimRef": claim}
        volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": self.namespace}, "spec": spec}
        self.kubectl("create", "--filename", "-", given=json.dumps(volume))

    def secret(self, name: str) -> dict[str, str]:
        """Returns the files of a Secret."""
        return {key: base64.b64decode(value).decode() for key, value in self.get("secret", name)["data"].items()}

    def create_url_secret(self, name: str, url: str) -> None:
        """Creates a Secret with the URL of a database."""
        self.kubectl("create", "secret", "generic", name, "--from-file", "uri=/dev/stdin", given=url)

    def write_secret(self, name: str, files: dict[str, str]) -> None:
        """Replaces files of a Secret."""
        self.kubectl("patch", "secret", name, "--patch-file", "/dev/stdin", given=json.dumps({"stringData": files}))

    def pods(self) -> dict[str, tuple[str, int]]:
        """Returns the id and the number of restarts of each node's pod."""
        pods = self.get("pods", "--selector", "app.kubernetes.io/name=aesp")["items"]
        restarts = [sum(one["restartCount"] for one in pod["status"].get("containerStatuses", [])) for pod in pods]
        return {pod["metadata"]["name"]: (pod["metadata"]["uid"], count) for pod, count in zip(pods, restarts, strict=True)}

    def settle(self, replicas: int) -> None:
        """Waits until there are just so many pods, all ready and up to date."""

        def settled() -> bool:
            nodes = self.get("statefulset", "aesp")
            counts = {nodes["status"].get(key) for key in ("replicas", "updatedReplicas", "availableReplicas")}
            return nodes["status"].get("observedGeneration") == nodes["metadata"]["generation"] and counts == {replicas}

        until(f"{replicas} pods are ready", settled, 900)

    def log_in(self, files: dict[str, str]) -> None:
        """Saves the certificate that `admin` uses."""
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def admin(self, *arguments: str | Path) -> Any:
        """Runs the command line as the administrator."""
        files = {"--ca": "ca.crt", "--client-cert": "tls.crt", "--client-key": "tls.key"}
        flags = [f"{flag}={self.folder / name}" for flag, name in files.items()]
        return json.loads(run("aesp", "--endpoint", self.endpoint, "--output", "json", *flags, *arguments) or "null")

    def onboard(self, values: dict[str, Any]) -> None:
        """Adds the bridge as the manual says, and an agent that may call its tool."""
        self.admin("tenant", "create", "acme")
        identity = f"tools.bridge.aesp.{self.namespace}.aesp.internal"
        self.admin("runtime", "register", "tools", "--identity", identity, "--serves", "acme", "--bridge")
        self.deploy({**values, "bridges": [BRIDGE]})
        until("a bridge connects", lambda: self.admin("runtime", "list", "-t", "acme")["runtimes"])
        # Shared, so that the one agent's calls reach both bridges.
        self.admin("server", "add", "slow", "-t", "acme", "--isolation", "shared", "--activate", "--", "python3", "/server.py")
        self.agent_key = self.admin("account", "create", "agent", "-t", "acme", "--role", "agent", "--role", "mcp-slow")["api_key"]
        until("both bridges serve", lambda: sum(bool(one["tools"]) for one in self.admin("runtime", "list", "-t", "acme")["runtimes"]) == 2)

    def call(self, text: str, key: str = "") -> str:
        """Calls the tool with the command line."""
        line = ["aesp", "tool", "try", "slow_echo", "--args", json.dumps({"text": text})]
        return run(*line, "--endpoint", self.endpoint, "--ca", self.folder / "ca.crt", "--token", key or self.agent_key)

    def audited(self) -> set[str]:
        """Exports and verifies the logs of the platform and the tenant. Returns the ids of the tenant's events."""
        for tenant in ([], ["-t", "acme"]):
            export = self.folder / "export.jsonl"
            export.unlink(missing_ok=True)
            self.admin("audit", "export", "-f", export, *tenant)
            run("aesp", "audit", "verify", export)
        return set(re.findall(r'"event_id": ?"([^"]+)"', export.read_text()))

    @contextmanager
    def load(self, sessions: list[list[float]], seconds: float) -> Iterator[Tally]:
        """Keeps agents making calls of `seconds` through the Service, on one connection for each session. No request is ever sent twice."""
        tally, stop = Tally(), threading.Event()

        async def caller(session: aesp.Session, first: float) -> None:
            for lasts in itertools.chain([first], itertools.repeat(seconds)):
                if stop.is_set():
                    return
                try:
                    result = await session.call("slow_echo", {"text": "hello", "seconds": lasts}, timeout=lasts + 30)
                    assert result.content["content"][0]["text"] == "hello"
                    tally.events.append(result.event_id)
                except (aesp.AespError, aesp.ToolFailure) as error:
                    tally.failures[str(error)] += 1
                    await asyncio.sleep(0.2)

        async def agent(firsts: list[float]) -> None:
            client = aesp.Client(self.endpoint, ca=self.folder / "ca.crt", api_key=self.agent_key, retry=aesp.Retry(attempts=1))
            async with client:
                session = await client.session()
                await asyncio.gather(*(caller(session, first) for first in firsts))

        async def agents() -> None:
            await asyncio.gather(*map(agent, sessions))

        with ThreadPoolExecutor() as pool:
            running = pool.submit(asyncio.run, agents())
            try:
                yield tally
            finally:
                stop.set()
                running.result()

    def describe(self) -> None:
        """Prints what explains a failure."""
        print(self.kubectl("get", "pods,events"))
        for pod in self.kubectl("get", "pods", "--output", "name").split():
            with suppress(CommandError):
                print(self.kubectl("logs", pod, "--all-containers", "--ignore-errors", "--prefix", "--tail", "25"))
