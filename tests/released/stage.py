"""Runs a released `aesp` and its counterparts in a scratch folder, for make_fixture.py."""

import contextlib
import http.client
import http.server
import json
import os
import select
import shutil
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")

# Addresses are stored in rows. These ports are below those that tests reserve, so a node on the fixture reaches no other test.
WEBHOOK, LDAP, SAML, WITNESS, BAO = range(11_900, 11_905)
NODES = {"n1": 11_910, "n2": 11_920}
HTTPS = NODES["n1"] + 1
# tests/tests/host/released.rs supplies the same keys.
MASTER_KEYS = [f"{version} {f'{version:02x}' * 32}\n" for version in (2, 1)]
CLUSTER_SECRET = "03" * 32


def until(check: Callable[[], T]) -> T:
    """Repeats `check` until it returns something true, for at most 90 seconds."""
    deadline = time.monotonic() + 90
    while True:
        try:
            if found := check():
                return found
        except (RuntimeError, OSError):
            if time.monotonic() > deadline:
                raise
        if time.monotonic() > deadline:
            raise TimeoutError(check)
        select.select([], [], [], 0.2)  # time.sleep fails under libfaketime.


def write(name: str, content: Any) -> str:
    """Writes text, or anything else as JSON, to a file that only its owner reads; returns its absolute path."""
    path = Path(name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch(0o600)
    path.write_text(content if isinstance(content, str) else json.dumps(content))
    return str(path.absolute())


def contract(name: str, **more: Any) -> str:
    """Writes a contract and returns its file."""
    parameters = {"type": "object", "properties": {"amount": {"type": "integer"}}}
    usual = {"version": "1.0.0", "description": "For a test.", "effects": "read_only", "risk": "low", "timeout_ms": 60_000}
    schemas = {"parameters": parameters, "return_type": {"type": "object"}}
    return write(f"{name}.json", {"name": name, "classification": "INTERNAL", **usual, **schemas, **more})


class Webhook(http.server.BaseHTTPRequestHandler):
    """Accepts everything, except requests to /down and events that mention `poison`."""

    def do_POST(self) -> None:
        """Answers one delivery."""
        body = self.rfile.read(int(self.headers["content-length"]))
        self.send_response(503 if self.path == "/down" else 400 if b"poison" in body else 200)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        """Logs nothing."""


class Stage:
    """The released binary, the processes started so far, and the platform administrator's key."""

    def __init__(self, binary: Path) -> None:
        self.binary, self.key = str(binary), ""
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("AESP_")} | {
            "AESP_OUTPUT": "json",
            "AESP_CONFIG": "data/aesp.toml",
            "AESP_CA": "data/pki/ca.pem",
            "AESP_PROFILE": "no-profile.toml",
            "AESP_ENDPOINT": f"https://localhost:{NODES['n1']}",
        }
        server = http.server.ThreadingHTTPServer(("127.0.0.1", WEBHOOK), Webhook)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def aesp(self, line: str, *words: str, key: str | None = None, refused: str = "") -> Any:
        """Runs a command and returns its JSON. With `refused` it must fail with that text."""
        key = self.key if key is None else key
        environment = self.environment | ({"AESP_API_KEY": key} if key else {})
        done = subprocess.run([self.binary, *line.split(), *words], env=environment, capture_output=True, text=True, check=False)
        if refused and done.returncode and refused in done.stderr + done.stdout:
            return None
        if refused or done.returncode:
            raise RuntimeError(f"aesp {line} {words}: exit code {done.returncode}: {done.stderr}{done.stdout}")
        return json.JSONDecoder().raw_decode(done.stdout)[0]  # Some print several values.

    @contextlib.contextmanager
    def days_earlier(self, days: int) -> Iterator[None]:
        """Sets back the clock of the processes that start meanwhile."""
        now = self.environment["FAKETIME"]
        self.environment["FAKETIME"] = f"{int(now.removesuffix('d')) - days}d"
        yield
        self.environment["FAKETIME"] = now

    def initialise(self) -> None:
        """Makes the folder `data` with the known secrets and with certificates, and keeps a copy of its first configuration."""
        master_key = write("master.key", MASTER_KEYS[1])
        settings = ["--set", f"keys.master_key_file={master_key}", "--set", f"tokens.issuer=https://localhost:{HTTPS}"]
        self.key = self.aesp("init --data-dir data --name n1 --listen-peers 127.0.0.1:9444", *settings, key="")["administrator_api_key"]
        config = Path("data/aesp.toml")
        config.write_text(config.read_text().replace(master_key, "master.key"))
        shutil.copy(config, "aesp.toml")
        Path(master_key).rename("data/master.key")
        write("data/cluster.secret", CLUSTER_SECRET)
        for name in ["n1", "n2", "witness", "ldap"]:
            self.aesp(f"pki node {name} --host localhost --host 127.0.0.1")

    def connect(self) -> http.client.HTTPSConnection:
        """Returns a connection to n1."""
        return http.client.HTTPSConnection("localhost", HTTPS, context=ssl.create_default_context(cafile="data/pki/ca.pem"))

    def post(self, path: str, body: Any, key: str | None = None, link: http.client.HTTPSConnection | None = None, **headers: str) -> Any:
        """Posts JSON, or a form that is given as text; returns the JSON of the answer, if it is JSON."""
        key, link, is_form = self.key if key is None else key, link or self.connect(), isinstance(body, str)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        headers["content-type"] = "application/x-www-form-urlencoded" if is_form else "application/json"
        link.request("POST", path, body if is_form else json.dumps(body), headers | ({"authorization": f"Bearer {key}"} if key else {}))
        response = link.getresponse()
        text = response.read().decode()
        if response.status >= http.HTTPStatus.BAD_REQUEST:
            raise RuntimeError(f"{path}: {response.status}: {text}")
        return json.loads(text) if text.startswith("{") else text

    def log_event(self, tenant: str, action: str, link: http.client.HTTPSConnection | None = None) -> None:
        """Reports an event to a tenant's audit log."""
        event = {"tenant_id": tenant, "action": action, "event_type": "SYSTEM_EVENT", "outcome": "OUTCOME_SUCCESS"}
        self.post("/v1/audit/events", {"event": event}, link=link)

    def start(self, name: str, *command: str, **variables: str) -> None:
        """Starts a process, with its output in NAME.log."""
        with Path(f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(command, env=self.environment | variables, stdout=log, stderr=log)

    def node(self, name: str, *settings: str) -> None:
        """Starts a node and waits until it serves."""
        port = NODES[name]
        flags = [f"--listen-{kind}=127.0.0.1:{port + at}" for at, kind in enumerate(["grpc", "https", "metrics", "peers"])]
        flags += [f"--set=node.name={name}", f"--set=cluster.certificate=data/pki/{name}.pem", f"--set=cluster.key=data/pki/{name}.key"]
        self.start(name, self.binary, "node", *flags, *(f"--set={setting}" for setting in settings))
        until(lambda: any((node["name"], node["state"]) == (name, "serving") for node in self.aesp("cluster status")["nodes"]))

    def stop(self, name: str, *, crash: bool = False) -> None:
        """Ends a process and waits for it."""
        process = self.processes.pop(name)
        (process.kill if crash else process.terminate)()
        process.wait()

    def close(self) -> None:
        """Kills what still runs."""
        for name in list(self.processes):
            self.stop(name, crash=True)
