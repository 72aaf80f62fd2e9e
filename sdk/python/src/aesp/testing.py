"""A Host for tests of agents and tools: real, small, and gone afterwards.

    @pytest.fixture(scope="session")
    def host():
        with Host(greet) as host:
            yield host

It takes the program `aesp` from the path, or from AESP_BINARY, and about two seconds.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any, TextIO

from aesp._client import Client
from aesp._runtime import Runtime

if TYPE_CHECKING:
    from typing_extensions import Self

    from aesp._tool import Tool

TENANT = "test"
_LISTENERS = [flag for name in ("grpc", "https", "metrics") for flag in (f"--listen-{name}", "127.0.0.1:0")]


class Host:
    """A Host with one tenant, in which the contracts of `tools` are active, and an agent who may call every tool."""

    tenant = TENANT

    def __init__(self, *tools: Tool[..., Any]) -> None:
        self._tools = tools
        self._folder = Path(tempfile.mkdtemp(prefix="aesp-test-"))
        self._environment = {name: value for name, value in os.environ.items() if not name.startswith("AESP_")}
        self._node: subprocess.Popen[str] | None = None
        pki = self._folder / "data/pki"
        self._worker = ("worker", pki / "worker.pem", pki / "worker.key")
        self.ca = pki / "ca.pem"
        """The authority of its certificate."""
        self.url = ""
        """Where it takes gRPC."""
        self.api_key = ""
        """The agent's."""

    def client(self, **options: Any) -> Client:
        """Returns a client that is the agent. `options` are those of `aesp.Client`."""
        return Client(self.url, ca=self.ca, api_key=self.api_key, **options)

    def runtime(self, *tools: Tool[..., Any], **options: Any) -> Runtime:
        """Returns a Runtime with these tools, or all. `options` are those of `aesp.Runtime`."""
        name, certificate, key = self._worker
        return Runtime(name, *(tools or self._tools), endpoints=[self.url], ca=self.ca, certificate=certificate, key=key, **options)

    def offer(self, *tools: Tool[..., Any]) -> None:
        """Makes the contracts of tools active."""
        for tool in tools:
            contract = tool.contract
            self.command("tool", "create", "--tenant", self.tenant, "--file", "-", text=json.dumps(contract.to_file()))
            self.command("tool", "activate", contract.name, contract.version, "--tenant", self.tenant)

    def command(self, *arguments: str, text: str = "") -> dict[str, Any]:
        """Runs the command line as the platform's administrator, and returns what it answers."""
        command = (_binary(), *arguments, "--output", "json")
        done = subprocess.run(command, input=text, env=self._environment, capture_output=True, text=True, check=False)  # noqa: S603 - ours.
        if done.returncode:
            raise RuntimeError(f"{' '.join(command)} failed: {done.stderr}")
        answer: dict[str, Any] = json.loads(done.stdout)
        return answer

    def __enter__(self) -> Self:
        """Starts it."""
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        """Stops it and removes everything that it stored."""
        self.close()

    def close(self) -> None:
        """Stops it and removes everything that it stored."""
        if self._node:
            self._node.kill()
            self._node.communicate()
        shutil.rmtree(self._folder, ignore_errors=True)

    def _start(self) -> None:
        made = self.command("init", "--data-dir", str(self._folder / "data"), *_LISTENERS)
        config = str(self._folder / "data/aesp.toml")
        log = self._folder / "node.log"
        with log.open("w") as written, log.open() as read:
            self._node = subprocess.Popen((_binary(), "node", "--config", config), env=self._environment, stderr=written, text=True)  # noqa: S603 - ours.
            self.url = f"https://localhost:{self._port(read)}"
        self._environment |= {"AESP_ENDPOINT": self.url, "AESP_CA": str(self.ca), "AESP_CONFIG": config}
        self._environment["AESP_API_KEY"] = made["administrator_api_key"]
        self.command("tenant", "create", TENANT)
        self.offer(*self._tools)
        identity = self.command("pki", "issue", "--name", "worker", "--runtime", "worker")["identity"]
        self.command("runtime", "register", "worker", "--identity", identity, "--serves", TENANT)
        self.command("role", "create", "caller", "--tenant", TENANT, "--grant", "tool.invoke=*")
        self.api_key = self._account("agent")
        # So that tools may call others.
        self._account("worker")
        self.command("account", "bind-certificate", "worker", "--identity", identity, "--tenant", TENANT)

    def _account(self, name: str) -> str:
        made = self.command("account", "create", name, "--tenant", TENANT, "--role", "agent", "--role", "caller")
        key: str = made["api_key"]
        return key

    def _port(self, log: TextIO) -> str:
        """Waits until the node says where it listens."""
        said = ""
        while self._node and self._node.poll() is None:
            line = log.readline()
            said += line
            if not line.endswith("\n"):
                time.sleep(0.01)
            elif '"grpc":' in line:
                address: str = json.loads(line)["grpc"]
                return address.rpartition(":")[2]
        raise RuntimeError(f"the node ended: {said}")


class DevelopmentHost(Host):
    """`aesp dev`: no contract is active, and a Runtime's tools are called under their own drafts."""

    tenant = "dev"

    def _start(self) -> None:
        command = (_binary(), "dev", "--output", "json", *_LISTENERS)
        # What it stores goes with our folder, however it ends.
        environment = {**self._environment, "TMPDIR": str(self._folder)}
        self._node = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True)  # noqa: S603 - ours.
        ready = self._node.stdout and self._node.stdout.readline()
        if not ready:
            raise RuntimeError("aesp dev ended: see its standard error")
        env = json.loads(ready)["environment"]
        self.url, self.api_key, self.ca = env["AESP_ENDPOINT"], env["AESP_API_KEY"], Path(env["AESP_CA"])
        self._worker = (env["AESP_RUNTIME_ID"], Path(env["AESP_CLIENT_CERT"]), Path(env["AESP_CLIENT_KEY"]))
        self._environment |= {"AESP_ENDPOINT": self.url, "AESP_CA": str(self.ca), "AESP_API_KEY": env["AESP_ADMINISTRATOR_API_KEY"]}


def _binary() -> str:
    binary = os.environ.get("AESP_BINARY") or shutil.which("aesp")
    if not binary:
        raise RuntimeError("there is no program aesp: put it into the path, or name it by AESP_BINARY")
    return binary
