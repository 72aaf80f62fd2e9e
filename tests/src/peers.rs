//! Where the programs of others are that the tests and the demonstration talk to. `scripts/install-peers` installs them.

use std::{
    env,
    path::{Path, PathBuf},
};

use aesp_bridge::McpCommand;
pub use aesp_counterpart::skip;
use anyhow::{Context, ensure};
use tokio::process::Command;

/// Returns a server of the usual collection, for example `mcp-server-git`.
///
/// # Errors
/// When it is not installed.
pub fn server(binary: &str) -> anyhow::Result<PathBuf> {
    find("AESP_MCP_BIN", "mcp", binary)
}

/// Returns one of the servers that `scripts/install-mcp-servers` installs.
///
/// # Errors
/// When it is not installed.
pub fn popular(binary: &str) -> anyhow::Result<PathBuf> {
    find("AESP_MCP_SERVERS_BIN", "mcp-servers", binary)
}

/// Returns trestle, which validates OSCAL.
///
/// # Errors
/// When it is not installed.
pub fn trestle() -> anyhow::Result<PathBuf> {
    find("AESP_TRESTLE_BIN", "trestle", "trestle")
}

/// Returns the FinOps Foundation's validator of FOCUS, which `scripts/install-peers slow` installs.
///
/// # Errors
/// When it is not installed.
pub fn focus_validator() -> anyhow::Result<PathBuf> {
    find("AESP_FOCUS_BIN", "focus", "focus-validator")
}

/// Returns the SQLite server, which needs libraries of its own.
///
/// # Errors
/// When it is not installed.
pub fn sqlite() -> anyhow::Result<PathBuf> {
    find("AESP_MCP_SQLITE_BIN", "mcp-sqlite", "mcp-server-sqlite")
}

/// Returns a command of a program that MCP's own people wrote: `conformance`, `mcp-inspector` or `mcp-server-everything`. It trusts
/// the certificates of `ca` beside the system's.
///
/// # Errors
/// When it is not installed.
pub fn mcp_js(binary: &str, ca: Option<&Path>) -> anyhow::Result<Command> {
    let mut command = Command::new(find("AESP_MCP_JS_BIN", "mcp-js", binary)?);
    if let Some(ca) = ca {
        command.env("NODE_EXTRA_CA_CERTS", ca);
    }
    Ok(command)
}

/// Returns a command of `tests/peers/mcp_client.py` on the `oldest` or `newest` Python SDK of MCP.
///
/// # Errors
/// When it is not installed.
pub fn mcp_python_client(age: &str) -> anyhow::Result<Command> {
    mcp_python_script(age, "mcp_client.py")
}

/// As [`mcp_python_client`], for any script in `tests/peers`.
///
/// # Errors
/// When it is not installed.
pub fn mcp_python_script(age: &str, script: &str) -> anyhow::Result<Command> {
    let variable = format!("AESP_MCP_CLIENT_{}_BIN", age.to_uppercase());
    let mut command = Command::new(find(&variable, &format!("mcp-client-{age}"), "python")?);
    command.env("PYTHONDONTWRITEBYTECODE", "1");
    command.arg(Path::new(env!("AESP_REPOSITORY")).join("tests/peers").join(script));
    Ok(command)
}

/// Returns a command of `tests/peers/mcp-client.mjs` on a package of MCP's TypeScript SDK.
///
/// # Errors
/// When it is not installed.
pub fn mcp_js_client(package: &str) -> anyhow::Result<Command> {
    let mut command = mcp_js_script("mcp-client.mjs")?;
    command.arg(package);
    Ok(command)
}

/// Returns a command of a script in `tests/peers` that uses MCP's TypeScript SDK.
///
/// # Errors
/// When it is not installed.
pub fn mcp_js_script(script: &str) -> anyhow::Result<Command> {
    let mut command = Command::new("node");
    command.arg(Path::new(env!("AESP_REPOSITORY")).join("tests/peers").join(script));
    command.env("MODULES", installed_folder("mcp-client-js")?);
    Ok(command)
}

/// Returns how a bridge starts `mcp-server-everything`.
///
/// # Errors
/// When it is not installed.
pub fn everything() -> anyhow::Result<McpCommand> {
    mcp_js_server("mcp-server-everything", &[])
}

/// Returns how a bridge starts `mcp-server-filesystem` on a folder.
///
/// # Errors
/// When it is not installed.
pub fn filesystem(folder: &Path) -> anyhow::Result<McpCommand> {
    mcp_js_server("mcp-server-filesystem", &[&folder.to_string_lossy()])
}

/// Returns the command line of the Playwright server, with the system's Chromium.
///
/// # Errors
/// When either is not installed.
pub fn playwright() -> anyhow::Result<Vec<String>> {
    let server = find("AESP_PLAYWRIGHT_BIN", "playwright", "playwright-mcp")?;
    let chromium = env::var("AESP_CHROMIUM").unwrap_or_else(|_| "/usr/bin/chromium".to_owned());
    ensure!(
        Path::new(&chromium).is_file(),
        "{chromium} is not there: run scripts/install-peers, or set AESP_CHROMIUM"
    );
    let mut line = vec![server.display().to_string()];
    line.extend(["--headless", "--no-sandbox", "--executable-path", &chromium].map(str::to_owned));
    Ok(line)
}

fn mcp_js_server(binary: &str, arguments: &[&str]) -> anyhow::Result<McpCommand> {
    let server = find("AESP_MCP_JS_BIN", "mcp-js", binary)?;
    let program = server.to_string_lossy();
    Ok(McpCommand::new([&[program.as_ref()], arguments].concat())?)
}

/// Returns `mcp-proxy`, which passes MCP on and governs nothing: for `make bench-mcp`.
///
/// # Errors
/// When it is not installed.
pub fn proxy() -> anyhow::Result<PathBuf> {
    find("AESP_MCP_PROXY_BIN", "mcp-proxy", "mcp-proxy")
}

/// Returns a Python that has what the Python SDK needs.
///
/// # Errors
/// When it is not installed.
pub fn sdk_python() -> anyhow::Result<PathBuf> {
    find("AESP_SDK_PYTHON_BIN", "sdk-python", "python")
}

/// Installs the Python SDK into a folder as its users do, for the `PYTHONPATH` of [`sdk_python`].
///
/// # Errors
/// When it can't be built.
pub async fn install_python_sdk(folder: &Path) -> anyhow::Result<()> {
    // Each build generates into the same sources, and tests run side by side.
    let turn = std::fs::File::open(concat!(env!("AESP_REPOSITORY"), "/sdk/python/pyproject.toml"))?;
    turn.lock()?;
    let mut pip = Command::new(sdk_python()?);
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check"]);
    pip.args(["--no-deps", "--no-build-isolation", "--target"]).arg(folder);
    pip.arg(concat!(env!("AESP_REPOSITORY"), "/sdk/python"));
    ensure!(crate::soon("pip installs", pip.status()).await??.success(), "pip did not install the SDK");
    Ok(())
}

/// Returns the load balancer envoy.
///
/// # Errors
/// When it is not installed.
pub fn envoy() -> anyhow::Result<PathBuf> {
    find("AESP_ENVOY_BIN", "envoy", "envoy")
}

/// Returns the S3 server SeaweedFS.
///
/// # Errors
/// When it is not installed.
pub fn weed() -> anyhow::Result<PathBuf> {
    find("AESP_SEAWEED_BIN", "seaweed", "weed")
}

/// Returns a command of the linter of OpenAPI documents, which sends no telemetry.
///
/// # Errors
/// When it is not installed.
pub fn redocly() -> anyhow::Result<Command> {
    let mut command = Command::new(find("AESP_REDOCLY_BIN", "redocly", "redocly")?);
    command.env("REDOCLY_TELEMETRY", "off").env("REDOCLY_SUPPRESS_UPDATE_NOTICE", "true");
    Ok(command)
}

/// Returns a command of Prism, a mock that validates requests against an OpenAPI document.
///
/// # Errors
/// When it is not installed.
pub fn prism() -> anyhow::Result<Command> {
    Ok(Command::new(find("AESP_PRISM_BIN", "prism", "prism")?))
}

/// Returns the folder of ReadMe's examples of OpenAPI documents.
///
/// # Errors
/// When it is not installed.
pub fn openapi_examples() -> anyhow::Result<PathBuf> {
    installed_folder("oas-examples")
}

/// Returns a folder of `scripts/install-peers`.
fn installed_folder(name: &str) -> anyhow::Result<PathBuf> {
    let own = env::var_os("HOME").map(|home| Path::new(&home).join(".cache/aesp"));
    let root = env::var_os("AESP_PEERS_DIR").map(PathBuf::from).or(own).context("HOME is not set")?;
    let folder = root.join(name);
    ensure!(folder.is_dir(), "{} is not there: run scripts/install-peers", folder.display());
    Ok(folder)
}

/// Returns the fuzzer that takes an OpenAPI document at its word.
///
/// # Errors
/// When it is not installed.
pub fn schemathesis() -> anyhow::Result<PathBuf> {
    find("AESP_SCHEMATHESIS_BIN", "schemathesis", "schemathesis")
}

/// Returns a command of a client and resource server of OAuth 2.0 (`tests/peers/oauth-client.mjs` says what it does).
///
/// # Errors
/// When the npm package is not installed.
pub fn oauth_client() -> anyhow::Result<Command> {
    let package = match env::var_os("AESP_OAUTH4WEBAPI") {
        Some(path) => PathBuf::from(path),
        None => PathBuf::from(env::var_os("HOME").context("HOME is not set")?)
            .join(".cache/aesp/oauth/node_modules/oauth4webapi/build/index.js"),
    };
    ensure!(package.is_file(), "{} is not there: run scripts/install-peers", package.display());
    let mut command = Command::new("node");
    command.arg(concat!(env!("AESP_REPOSITORY"), "/tests/peers/oauth-client.mjs")).env("OAUTH", package);
    Ok(command)
}

/// Returns the load balancer haproxy, which the system's package brings.
///
/// # Errors
/// When it is not installed.
pub fn haproxy() -> anyhow::Result<PathBuf> {
    let path = PathBuf::from("/usr/sbin/haproxy");
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers", path.display());
    Ok(path)
}

/// Returns Prometheus' Alertmanager, which the system's package brings.
///
/// # Errors
/// When it is not installed.
pub fn alertmanager() -> anyhow::Result<PathBuf> {
    let path = PathBuf::from("/usr/bin/prometheus-alertmanager");
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers", path.display());
    Ok(path)
}

/// Returns GitHub's OpenAPI document.
///
/// # Errors
/// When it is not installed.
pub fn github_openapi() -> anyhow::Result<PathBuf> {
    let home = env::var_os("HOME").map(|home| Path::new(&home).join(".cache/aesp"));
    let root = env::var_os("AESP_PEERS_DIR").map(PathBuf::from).or(home).context("HOME is not set")?;
    let path = root.join("github-openapi/generated/api.github.com.json");
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers slow", path.display());
    Ok(path)
}

fn find(variable: &str, folder: &str, binary: &str) -> anyhow::Result<PathBuf> {
    let bin = match env::var_os(variable) {
        Some(bin) => PathBuf::from(bin),
        None => {
            let home = PathBuf::from(env::var_os("HOME").context("HOME is not set")?);
            home.join(".cache/aesp").join(folder).join("bin")
        }
    };
    let path = bin.join(binary);
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers, or set {variable}", path.display());
    Ok(path)
}
