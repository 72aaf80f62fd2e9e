//! Recognises capitalised words that name a thing, a task or a shop's department.

use aesp_records::is_among;

/// Capitalised words with one of these name a thing, a unit or a job.
#[rustfmt::skip]
const NOUNS: [&str; 44] = [
    "server", "database", "cluster", "node", "gateway", "router", "switch", "proxy", "backup", "storage", "printer", "laptop", "monitor",
    "desk", "chair", "table", "lamp", "shirt", "shoes", "jacket", "kit", "pack", "project", "report", "policy", "plan", "office", "room",
    "resources", "operations", "marketing", "engineering", "finance", "engineer", "developer", "manager", "analyst", "director",
    "assistant", "specialist", "officer", "designer", "senior", "intern",
];
/// These begin the names of tasks and of a pipeline's steps.
#[rustfmt::skip]
const VERBS: [&str; 49] = [
    "add", "build", "check", "checkout", "configure", "copy", "create", "delete", "deploy", "disable", "download", "enable", "ensure",
    "generate", "install", "notify", "publish", "reload", "remove", "restart", "send", "setup", "start", "stop", "update", "upload",
    "bump", "cache", "clean", "clone", "commit", "fetch", "get", "lint", "merge", "prepare", "push", "release", "set", "sync", "validate", "verify",
    "added", "changed", "fix", "fixed", "improved", "removed", "updated",
];
/// A department whose name begins with one of these sells goods.
#[rustfmt::skip]
const SHOP_DEPARTMENTS: [&str; 40] = [
    "apparel", "appliances", "automotive", "baby", "bakery", "beauty", "beverages", "books", "clothing", "computers", "dairy", "deli",
    "electronics", "frozen", "furniture", "games", "garden", "grocery", "home", "household", "housewares", "jewellery", "jewelry", "kids",
    "kitchen", "lighting", "meat", "men", "menswear", "movies", "outdoor", "outdoors", "pets", "produce", "shoes", "sports", "stationery",
    "tools", "toys", "women",
];

/// Returns whether capitalised words are rather a thing's name: `Mail Server`.
pub fn names_thing(value: &str) -> bool {
    // A given name.
    let value = value.strip_prefix("Kit ").unwrap_or(value);
    value.split(' ').any(|word| is_among(&NOUNS, word))
}

/// Returns whether words say what to do: `Restart Nginx`.
pub fn names_task(value: &str) -> bool {
    value.split_once(' ').is_some_and(|(first, _)| is_among(&VERBS, first))
}

/// Returns whether a word is a site's name with a common ending. A login such as `ann.lee` has none.
pub fn names_site(value: &str) -> bool {
    value
        .rsplit_once('.')
        .is_some_and(|(_, ending)| ["com", "org", "net", "io", "uk", "de"].contains(&ending))
        && !value.contains([' ', '@'])
}

/// Returns whether a department's name is that of a shop's: `Home & Garden`.
pub fn sells_goods(department: &str) -> bool {
    department.split([' ', ',', '&', '/', '\'']).next().is_some_and(|word| is_among(&SHOP_DEPARTMENTS, word))
}
