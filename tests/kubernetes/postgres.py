"""Debian's PostgreSQL on the node of the test cluster, where pods reach it as they would a managed database."""

import secrets
import shutil
import tempfile
from pathlib import Path

from commands import run

# The node's address and the pods' network, as `cluster` sets them.
ADDRESS = "10.240.0.1"
PODS = "10.244.0.0/24"


class Postgres:
    """A server that pods reach over TLS, with a role that is no superuser."""

    def __init__(self, parent: str = "/run", address: str = ADDRESS, port: int = 5432, clients: str = PODS) -> None:
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: int(path.parts[-3])).parent
        self.folder = Path(tempfile.mkdtemp(prefix="postgres-", dir=parent))
        self.data = self.folder / "data"
        self.address, self.port, self.password = address, port, secrets.token_hex(16)
        shutil.chown(self.folder, "postgres")
        self.run(self.programs / "initdb", "--no-sync", "--auth", "trust", self.data)
        files = ["-keyout", self.data / "server.key", "-out", self.data / "server.crt"]
        self.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=postgres", *files)
        (self.data / "pg_hba.conf").write_text(f"local all all trust\nhostssl all aesp {clients} scram-sha-256\n")
        # Five nodes and their init containers connect at once.
        options = f"-h {address} -p {port} -k {self.folder} -c ssl=on -c max_connections=200 -c dynamic_shared_memory_type=mmap"
        self.run(self.programs / "pg_ctl", "start", "--pgdata", self.data, "--log", self.folder / "log", "--options", options)
        self.sql("postgres", f"CREATE ROLE aesp LOGIN PASSWORD '{self.password}'")

    def run(self, *line: str | Path, given: str = "") -> str:
        """Runs a program as the server's user."""
        env = ["env", f"--chdir={self.folder}", f"PGHOST={self.folder}", f"PGPORT={self.port}"]
        return run("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", *env, *line, given=given)

    def sql(self, database: str, text: str) -> None:
        """Runs statements as the superuser."""
        self.run(self.programs / "psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", database, given=text)

    def create(self, database: str) -> str:
        """Creates a database, and returns its URL."""
        self.sql("postgres", f'CREATE DATABASE "{database}" OWNER aesp')
        return f"postgresql://aesp:{self.password}@{self.address}:{self.port}/{database}?sslmode=require"

    def copy(self, database: str, name: str) -> str:
        """Dumps a database and restores it under another name. Returns the URL of the copy."""
        url = self.create(name)
        self.sql(name, self.run(self.programs / "pg_dump", database))
        return url

    def stop(self) -> None:
        """Stops the server and removes its files."""
        self.run(self.programs / "pg_ctl", "stop", "--pgdata", self.data, "--mode", "immediate")
        shutil.rmtree(self.folder)
