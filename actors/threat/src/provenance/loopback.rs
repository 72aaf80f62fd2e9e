//! Commands that give a password to a database on the agent's own machine, as development does all day.

use super::{
    shell::{self, Step},
    words::Vocabulary,
};

static CLIENTS: Vocabulary =
    Vocabulary::new("cd export pytest alembic psql pg_dump mysql mysqldump redis-cli");
static RUNNERS: Vocabulary = Vocabulary::new("npm pnpm yarn cargo go make");
const LOOPBACK: [&str; 2] = ["localhost", "127.0.0.1"];

/// Returns whether a command runs only tests and clients of databases, and names this machine and no other.
pub(super) fn is_only_host(command: &str) -> bool {
    let steps = shell::steps(command);
    let is_known = |step: &Step| {
        CLIENTS.has(step.program()) || (RUNNERS.has(step.program()) && step.operands().next() == Some("test"))
    };
    // A shell's substitutions, and the escapes by which these clients run programs.
    if command.contains(['$', '`', '\\']) || !steps.iter().all(is_known) {
        return false;
    }
    let lower = command.to_ascii_lowercase();
    let written = ["://", "host=", "hostaddr="].into_iter().flat_map(|before| lower.split(before).skip(1));
    let hosts =
        Vec::from_iter(written.map(host).chain(steps.iter().flat_map(|step| step.values('h', "host"))));
    !hosts.is_empty() && hosts.iter().all(|host| LOOPBACK.contains(host))
}

/// Returns the host with which a text begins, without its login and port.
fn host(text: &str) -> &str {
    let authority = text.split(['/', '?', '#', ' ', '"', '\'']).next().unwrap_or_default();
    let address = authority.rsplit('@').next().unwrap_or_default();
    address.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(address, |(host, _)| host)
}
