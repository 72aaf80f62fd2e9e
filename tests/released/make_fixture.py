"""Makes the data that a release stored, for the tests in tests/tests/host/released.rs. README.md says how to run it.

usage: make_fixture.py AESP_BINARY OUTPUT_FOLDER
"""

import base64
import contextlib
import hmac
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import time
import urllib.parse
import urllib.request
from pathlib import Path

import controls
import search_index
from stage import BAO, HTTPS, LDAP, MASTER_KEYS, SAML, WEBHOOK, WITNESS, Stage, contract, until, write

HERE = Path(__file__).resolve().parent
SCRATCH = Path("/tmp/aesp-fixture")  # noqa: S108 - Paths below it are stored in rows, so it is the same for everybody.
SERVER = ["python3", str(HERE / "mcp_server.py")]
FORBID = 'forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"{}")\nwhen {{ {} }};\n'
POLICIES = {
    "small-payments": FORBID.format("pay", 'context.arguments.longs.hasTag("/amount") && context.arguments.longs.getTag("/amount") > 100'),
    "no-etc": FORBID.format(
        "s_read", 'context.arguments.strings.hasTag("/path") && context.arguments.strings.getTag("/path") like "/etc/*"'
    ),
    "no-stat-after-pay": FORBID.format("s_stat", 'context.history.tools.contains("pay")'),
}
# What these print does not depend on the time. The current build must print at least the same.
LISTINGS = [
    *(f"-t acme tool show {name}" for name in ["pay", "s_read", "s_stat", "s_greet"]),
    *(f"-t acme policy show {name}" for name in POLICIES),
    "tenant show acme",
    "tenant show moved",
    "-t acme tenant config history policy.environment",
    "-t acme policy versions small-payments",
    "-t acme role groups",
    "-t acme role separations",
    "-t acme approval workflow list",
    "-t acme access owners --owner principal:ada",
    "-t acme identity provider list",
    "-t acme alert rules history",
    "-t acme audit retention show",
    "-t acme audit retention show --version 1",
    "-t acme audit hold list",
    "runtime registrations",
    *controls.LISTINGS,
]


def install(stage: Stage) -> str:
    """Makes the data directory and a tenant whose first events are days older than the rest; returns the tenant's id."""
    with stage.days_earlier(5):
        stage.initialise()
        stage.node("n1")
        tenant = stage.aesp("tenant create acme --sessions 100 --calls-per-second 1000")["tenant_id"]
        stage.aesp("-t acme audit retention set --rule name=logins,days=1,type=authentication")
        stage.aesp("whoami", key=stage.aesp("-t acme account create early")["api_key"])
        stage.aesp("audit key rotate")
        witness_key = stage.aesp("witness init --dir witness --name witness.example")["key"]
        stage.stop("n1")

    config = Path("data/aesp.toml")
    hook, secret = f"http://127.0.0.1:{WEBHOOK}", write("secret", "s3cret")
    feed = write("blocked.txt", "evil.example")
    receiver = '[[alerts.receivers]]\nname = "{0}"\nkind = "webhook"\ntarget = "{1}/{0}"\nsecret = "file:{2}"\ngroup_wait_seconds = 0\n'
    config.write_text(
        config.read_text().replace('receiver = ""', 'receiver = "down"')
        + f'[backup]\ntarget = "file://{SCRATCH}/backup"\nsegment_seconds = 2\ndrill_hours = 0\n'
        + f'[audit]\nwitness_quorum = 1\n[audit.archive]\ntarget = "file://{SCRATCH}/cold"\nafter_days = 2\n'
        + f'[audit.anchor]\ntarget = "file://{SCRATCH}/anchors"\n'
        + f'[[audit.witness]]\nname = "w"\nurl = "https://localhost:{WITNESS}"\nkey = "{witness_key}"\nca = "pki/ca.pem"\n'
        + f'[[audit.sinks]]\nname = "soc"\nkind = "webhook"\ntarget = "{hook}/soc"\nsecret = "file:{secret}"\n'
        + f'[threat.feeds.local]\nfile = "{feed}"\n'
        + '[alerts]\ndefault = ["ops"]\n'
        + "".join(receiver.format(name, hook, secret) for name in ["ops", "down"])
    )
    return tenant


def move_a_tenant_in(stage: Stage) -> None:
    """Imports a tenant from another cluster, whose audit log was signed by that cluster's keys."""
    other = stage.aesp("init --data-dir other")["administrator_api_key"]
    listeners = [f"--listen-{kind}=127.0.0.1:{HTTPS - 1 + at}" for at, kind in enumerate(["grpc", "https", "metrics"])]
    stage.start("other", stage.binary, "--config", "other/aesp.toml", "node", *listeners)
    moved = until(lambda: stage.aesp("--ca other/pki/ca.pem tenant create moved", key=other))["tenant_id"]
    stage.stop("other")
    stage.aesp("--config other/aesp.toml store export --tenant moved --for-key data/master.key -f moved.export")
    stage.aesp(f"store import --tenant {moved} -f moved.export")


def witness(stage: Stage) -> None:
    """Starts a witness of the platform log."""
    log = stage.aesp("audit platform-log")["log_key"]
    tls = ["--certificate", "data/pki/witness.pem", "--certificate-key", "data/pki/witness.key"]
    stage.start("witness", stage.binary, "witness", "run", "--dir", "witness", "--listen", f"127.0.0.1:{WITNESS}", "--log", log, *tls)


def tools_and_policies(stage: Stage) -> dict[str, str]:
    """Makes contracts, roles, policies and accounts; returns the accounts' API keys."""
    stage.aesp("-t acme tool create -f", contract("pay", policy_visible=[{"path": "/amount", "cedar_type": "Long"}]))
    stage.aesp("-t acme tool create -f", contract("hang", effects="non_idempotent", risk="high"))
    stage.aesp("-t acme tool create -f", contract("draft"))
    # Too long for one value of the store.
    stage.aesp("-t acme tool create -f", contract("large", parameters={"type": "object", "description": "long " * 25_000}))
    imported = stage.aesp("-t acme import mcp --prefix s_ --from-server --", *SERVER)
    stage.aesp("-t acme tool create -f", contract("retired"))
    for name in ["pay", "hang", "large", "retired", *(draft["name"] for draft in imported["drafts"])]:
        stage.aesp(f"-t acme tool activate {name} 1.0.0")
    stage.aesp("-t acme tool retire retired 1.0.0 --reason unused")
    stage.aesp("-t acme role create caller --inherits agent --grant tool.invoke=tag:mcp,tool:pay,tool:hang,tool:advertise")
    stage.aesp("-t acme role create starred --inherits agent --grant tool.invoke=tool:s_*")
    stage.aesp("-t acme role separate apart starred approver")
    for name, text in POLICIES.items():
        stage.aesp("-t acme policy apply --activate", write(f"{name}.cedar", text))
    stage.aesp("-t acme policy apply", write("trial.cedar", FORBID.format("large", "context.depth > 3")))
    stage.aesp("-t acme policy activate trial --shadow")
    rail = 'forbid (principal, action == AESP::Action::"tool.invoke", resource in AESP::Tag::"banned");'
    stage.aesp("policy apply --guard-rail --activate", write("rail.cedar", rail))
    for value in ["STAGING", "PRODUCTION"]:
        stage.aesp(f"-t acme tenant config set policy.environment {value}")
    accounts = {"agent": "caller", "starred": "starred", "ada": "approver --role tenant-admin --role emergency", "bob": "approver"}
    accounts |= {"revoked": "caller", "coded": "agent", "scim": "provisioner", "frugal": "caller"}
    return {name: stage.aesp(f"-t acme account create {name} --role {roles}")["api_key"] for name, roles in accounts.items()}


def calls(stage: Stage, keys: dict[str, str]) -> None:
    """Serves the MCP server, calls it over gRPC and MCP, and runs a security test in a second tenant."""
    stage.aesp("tenant create sandbox")
    stage.aesp("runtime register notes --identity spiffe://aesp.local/runtime/notes --serves acme --serves sandbox")
    stage.aesp("runtime join-token notes")
    stage.aesp("runtime enrol --dir notes", key=stage.aesp("runtime join-token notes")["join_token"])
    stage.aesp("-t sandbox import mcp --prefix s_ --from-server --", *SERVER)
    stage.aesp("-t sandbox tool activate s_stat 1.0.0")
    stage.aesp("-t sandbox role create caller --inherits agent --grant tool.invoke=*")
    sandbox = stage.aesp("-t sandbox account create tester --role caller")["api_key"]
    stage.start("bridge", stage.binary, "runtime", "mcp", "--enrolled", "notes", "--prefix", "s_", "--", *SERVER)
    session = stage.aesp("session create", key=keys["agent"])["session_id"]
    call = f'call s_read --session {session} --args {{"path":"motd"}}'
    until(lambda: stage.aesp(call, key=keys["agent"]))
    stage.aesp("tool try s_read --args", '{"path":"/etc/motd"}', key=keys["starred"], refused="POLICY_VIOLATION")
    stage.aesp("tool try pay --args", '{"amount":101}', key=keys["agent"], refused="POLICY_VIOLATION")
    meta = {"io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": {}}
    request = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "s_stat", "arguments": {}, "_meta": meta}}
    headers = {"accept": "application/json, text/event-stream", "mcp_protocol_version": "2026-07-28", "mcp_method": "tools/call"}
    stage.post("/mcp", request, keys["agent"], None, mcp_name="s_stat", **headers)
    stage.aesp(f"-t acme tool check s_stat 1.0.0 --sandbox-key {sandbox}")


def accounts(stage: Stage, keys: dict[str, str]) -> None:
    """Gives accounts all that they can have."""
    stage.aesp("-t acme account revoke revoked")
    stage.aesp("-t acme account bind-certificate agent --identity spiffe://aesp.local/runtime/agent")
    stage.aesp("-t acme account exempt agent --reason seldom --for 400d")
    stage.aesp("-t acme account contact bob --email bob@example.com")
    stage.aesp("credential set notes -f secret", key=keys["agent"])
    secret = stage.aesp("account enroll-codes", key=keys["coded"])["secret"]
    mac = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8, "big"), "sha1")  # RFC 6238
    code = (int.from_bytes(mac[mac[-1] & 15 :][:4], "big") & 0x7FFFFFFF) % 1_000_000
    stage.aesp(f"account enroll-codes {code:06}", key=keys["coded"])
    stage.aesp("cluster join-token")


def users_of_other_systems(stage: Stage, tenant: str, keys: dict[str, str]) -> None:
    """Brings users in by SCIM, from OpenLDAP and from a SAML provider."""
    core = "urn:ietf:params:scim:schemas:core:2.0"
    user = stage.post("/scim/v2/Users", {"schemas": [f"{core}:User"], "userName": "sam"}, keys["scim"])
    stage.post("/scim/v2/Groups", {"schemas": [f"{core}:Group"], "displayName": "eng", "members": [{"value": user["id"]}]}, keys["scim"])
    stage.aesp("-t acme role assign caller --group scim:eng")

    Path("ldap").mkdir()
    schemas = "".join(f"include /etc/ldap/schema/{name}.schema\n" for name in ["core", "cosine", "inetorgperson"])
    tls = "TLSCertificateFile data/pki/ldap.pem\nTLSCertificateKeyFile data/pki/ldap.key\n"
    database = "database mdb\nsuffix o=ex\nrootdn cn=admin,o=ex\nrootpw s3cret\ndirectory ldap\n"
    write("slapd.conf", f"{schemas}modulepath /usr/lib/ldap\nmoduleload back_mdb\n{tls}{database}")
    entries = "dn: o=ex\nobjectClass: organization\n\ndn: uid=lena,o=ex\nobjectClass: inetOrgPerson\ncn: L\nsn: L\nuserPassword: s3cret\n\n"
    entries += "dn: cn=eng,o=ex\nobjectClass: groupOfNames\nmember: uid=lena,o=ex\n"
    subprocess.run(["/usr/sbin/slapadd", "-f", "slapd.conf", "-l", write("seed.ldif", entries)], check=True)
    stage.start("slapd", "/usr/sbin/slapd", "-f", "slapd.conf", "-d", "0", "-h", f"ldaps://127.0.0.1:{LDAP}")
    settings = f'kind = "ldap"\nservers = ["ldaps://127.0.0.1:{LDAP}"]\nbase = "o=ex"\nbind = "cn=admin,o=ex"\n'
    stage.aesp("-t acme directory add corp --trust data/pki/ca.pem -f", write("corp.toml", f'{settings}password = "file:{SCRATCH}/secret"'))
    login = {"tenant_id": tenant, "username_password": {"username": "lena", "password": "s3cret"}}
    until(lambda: stage.post("/v1/auth/login", login, ""))

    certificate = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=idp", "-keyout", "idp.key", "-out", "idp.crt"]
    subprocess.run(certificate, check=True, capture_output=True)
    packages = os.environ.get("AESP_SAMLP", str(Path.home() / ".cache/aesp/saml/node_modules"))
    stage.start("idp", "node", str(HERE.parent / "peers/saml-idp.cjs"), SAMLP=packages, PORT=str(SAML), FOLDER=str(SCRATCH))
    provider = f"--issuer urn:test:idp --client-id urn:aesp --saml-metadata http://127.0.0.1:{SAML}/metadata --saml-idp-initiated"
    stage.aesp(f"-t acme identity provider add idp {provider}")
    path = f"/identity/{tenant}/idp/saml"
    query = urllib.parse.urlencode({"audience": "urn:aesp", "user": "ann", "at": f"https://localhost:{HTTPS}{path}"})
    form = json.load(until(lambda: urllib.request.urlopen(f"http://127.0.0.1:{SAML}/start?{query}")))
    stage.post(path, urllib.parse.urlencode({"SAMLResponse": form["SAMLResponse"]}), "")


def governance(stage: Stage, keys: dict[str, str]) -> None:
    """Leaves approvals, a request for access, a review and an override open."""
    workflow = 'name = "drafts"\nartifact_types = ["contract"]\nwhen = { names = ["draft"] }\n[[stages]]\nname = "any"\n'
    stage.aesp("-t acme approval workflow apply -f", write("workflow.toml", workflow))
    stage.aesp("-t acme tool activate draft 1.0.0", refused="APPROVAL_REQUIRED")
    stage.aesp("approval delegate --to bob --for 14d", key=keys["ada"])
    stage.aesp("-t acme access set-owners --tool pay --owner principal:ada")
    stage.aesp("access request --tool pay --justification invoices", key=keys["starred"])
    stage.aesp("-t acme access review begin --role caller --for 14d --report-only --reviewer principal:ada")
    stage.aesp("-t acme tenant config set emergency.second_person NOT_REQUIRED")
    stage.aesp("override begin --action tool.invoke --tool hang --minutes 5 --reason stuck --ticket INC-1", key=keys["ada"])


def audit(stage: Stage, tenant: str) -> None:
    """Fires an alert, has a sink refuse an event, and erases, archives and holds events."""
    rule = '[[rules]]\nname = "knocks"\nevents = { external = true }\ncount = 1\nwindow = "10m"\nmanual_resolve = true\n'
    rule += '[[rules]]\nname = "new"\nkind = "first_seen"\nevents = { external = true }\ngroup_by = ["principal"]\nlearn = "1h"\n'
    stage.aesp("-t acme alert rules apply -f", write("rules.toml", rule))
    stage.aesp("-t acme alert silence alertname=other --for 2h --reason noise")
    stage.log_event(tenant, "door.knock")
    stage.log_event(tenant, "door.poison")
    until(lambda: "knocks" in str(stage.aesp("-t acme alert list")))
    until(lambda: "event_id" in str(stage.aesp("-t acme audit sink dead-letters soc")))
    stage.aesp("-t acme audit retention set --standard-days 0 --rule name=logins,days=2,type=authentication")
    stage.aesp("-t acme audit erase --principal early --reason request")
    stage.aesp("-t acme audit archive run")
    stage.aesp("-t acme audit hold place --principal bob --reason case")
    until(lambda: "witness.example" in stage.aesp("audit platform-log")["checkpoint"])


def a_node_that_dies(stage: Stage) -> None:
    """Starts a second node with a certificate from OpenBao, asks it to renew that, and kills it."""
    bao = str(Path(os.environ.get("AESP_OPENBAO_BIN", Path.home() / ".cache/aesp/openbao/bin")) / "bao")
    access = {"BAO_ADDR": f"http://127.0.0.1:{BAO}", "BAO_TOKEN": "s3cret"}
    stage.start("bao", bao, "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=s3cret", f"-dev-listen-address=127.0.0.1:{BAO}")
    for line in [
        "secrets enable pki",
        "write pki/root/generate/internal common_name=root key_type=ec ttl=700h",
        "write pki/roles/aesp-node key_type=ec require_cn=false use_csr_sans=false allow_any_name=true allowed_uri_sans=* ttl=1h",
    ]:
        until(lambda line=line: not subprocess.run([bao, *line.split()], env=access, capture_output=True, check=False).returncode)
    settings = ["pki.issuer=vault", f"pki.vault.access.address={access['BAO_ADDR']}", f"pki.vault.access.token=file:{SCRATCH}/secret"]
    stage.node("n2", *settings)
    until(lambda: stage.aesp("pki renew --node n2"))
    stage.stop("n2", crash=True)
    until(lambda: [node["shards"] for node in stage.aesp("cluster status")["nodes"]] == [256])


def crash(stage: Stage, keys: dict[str, str]) -> None:
    """Kills both nodes in the middle of work, so that rows which live for moments stay."""
    stage.stop("bridge")
    stage.start("bridge", stage.binary, "runtime", "mcp", "--enrolled", "notes", "--", *SERVER, "--hang")
    until(lambda: "hang" in str(stage.aesp("runtime list")))
    stage.start("call", stage.binary, "tool", "try", "hang", AESP_API_KEY=keys["agent"])
    until(Path("called").exists)
    token = stage.post("/v1/auth/token", {"api_key": stage.key}, "")["access_token"]
    stage.post("/v1/auth/revoke", {"token": token})
    stage.aesp("-t busy audit erase --principal erased --reason request")
    stage.aesp("-t busy key rotate")
    stage.stop("n1", crash=True)


def make(stage: Stage, output: Path) -> None:
    """Makes everything."""
    tenant = install(stage)
    move_a_tenant_in(stage)
    stage.node("n1")
    write("data/master.key", "".join(MASTER_KEYS))
    keys = tools_and_policies(stage)
    witness(stage)
    stage.aesp("backup now --wait 60")
    calls(stage, keys)
    controls.privacy(stage, keys)
    controls.cost(stage, keys)
    controls.threats(stage, keys)
    controls.compliance(stage)
    accounts(stage, keys)
    users_of_other_systems(stage, tenant, keys)
    governance(stage, keys)
    audit(stage, tenant)
    a_node_that_dies(stage)
    listings = {line: stage.aesp(line) for line in LISTINGS}
    for listing in listings.values():
        listing.pop("revision", None)  # A restore raises it.
    stage.aesp("-t acme audit export -f audit.jsonl")
    verified = stage.aesp("audit verify audit.jsonl")
    until(lambda: stage.aesp("backup status")["restorable_to_ms"] > verified["exported_at_ms"])
    stage.stop("n1")
    stage.aesp("store export -f store.export")
    # The many events come after the backup, so that the archive and the export stay small.
    config = Path("data/aesp.toml")
    config.write_text(re.sub(r"\[backup\][^[]*", "", config.read_text()))
    stage.node("n1")
    search_index.fill_a_segment(stage)
    crash(stage, keys)

    Path("data/store/lock.mdb").unlink()
    with tarfile.open(output / "data.tar.xz", "w:xz") as archive:
        for name in ["aesp.toml", "data/store", "cold", "backup", "store.export", "audit.jsonl", "statement.json"]:
            archive.add(name, Path(name).name)
    manifest = {
        "keys": {"administrator": stage.key} | {name: keys[name] for name in ["agent", "starred", "revoked", "coded", "frugal"]},
        "verified": verified,
        "listings": listings,
    }
    Path("index").mkdir()
    with contextlib.chdir("index"):
        search_index.fill_a_block(stage, output)
    manifest["keys"]["index"] = stage.key
    (output / "manifest.json").write_text(json.dumps(manifest, indent=1) + "\n")


if __name__ == "__main__":
    binary, output = (Path(argument).resolve() for argument in sys.argv[1:])
    SCRATCH.mkdir()
    os.chdir(SCRATCH)
    stage = Stage(binary)
    try:
        make(stage, output)
    finally:
        stage.close()
    shutil.rmtree(SCRATCH)
