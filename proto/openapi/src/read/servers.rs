//! Reads base URLs.

use serde_json::Value;

use super::{
    Dialect,
    paths::Source,
    text::{items, scalar, text},
};

const MAX_SERVERS: usize = 16;
const MAX_URL_BYTES: usize = 1_024;

/// Returns the base URLs of the operations that have none of their own.
pub(crate) fn of_document(root: &Value, dialect: Dialect) -> Vec<String> {
    match dialect {
        Dialect::Swagger => of_swagger(root, &root["schemes"]),
        Dialect::OpenApi => of_servers(&root["servers"]),
    }
}

/// Returns an operation's or its path's own base URLs, if it has any.
pub(super) fn own(root: &Value, dialect: Dialect, source: Source<'_>) -> Result<Option<Vec<String>>, String> {
    let lists = match dialect {
        Dialect::Swagger => vec![&source.operation["schemes"]],
        Dialect::OpenApi => vec![&source.operation["servers"], source.item.get("servers")],
    };
    let Some(list) = lists.into_iter().find(|list| !items(list).is_empty()) else { return Ok(None) };
    let urls = match dialect {
        Dialect::Swagger => of_swagger(root, list),
        Dialect::OpenApi => of_servers(list),
    };
    if urls.is_empty() && dialect == Dialect::OpenApi {
        return Err("none of its own servers has a URL with a default for each variable".to_owned());
    }
    Ok(Some(urls))
}

/// HTTPS comes first, wherever the document lists it.
fn of_swagger(root: &Value, schemes: &Value) -> Vec<String> {
    let host = text(&root["host"], MAX_URL_BYTES).trim_end_matches('/');
    let base_path = text(&root["basePath"], MAX_URL_BYTES);
    let slash = if base_path.is_empty() || base_path.starts_with('/') { "" } else { "/" };
    let path = format!("{slash}{base_path}");
    let is_listed = |scheme: &&str| {
        items(schemes).iter().take(MAX_SERVERS).any(|one| text(one, 8).eq_ignore_ascii_case(scheme))
    };
    let listed: Vec<_> = ["https", "http"].into_iter().filter(is_listed).collect();
    let urls = if host.is_empty() || host.contains("://") {
        vec![format!("{host}{path}")]
    } else if listed.is_empty() {
        vec![format!("//{host}{path}")]
    } else {
        listed.into_iter().map(|scheme| format!("{scheme}://{host}{path}")).collect()
    };
    urls.into_iter().filter(|url| is_usable(url)).collect()
}

fn of_servers(servers: &Value) -> Vec<String> {
    items(servers).iter().take(MAX_SERVERS).filter_map(with_defaults).filter(|url| is_usable(url)).collect()
}

/// Returns a server's URL; nothing if a variable has no value.
fn with_defaults(server: &Value) -> Option<String> {
    let mut rest = server["url"].as_str().filter(|url| url.len() <= MAX_URL_BYTES)?.trim();
    let mut url = String::new();
    while let Some((literal, after)) = rest.split_once('{') {
        let (name, after) = after.split_once('}')?;
        let variable = &server["variables"][name];
        let value =
            [&variable["default"], &variable["enum"][0]].into_iter().find(|value| !value.is_null())?;
        url.push_str(literal);
        url.push_str(&scalar(value, MAX_URL_BYTES));
        if url.len() >= MAX_URL_BYTES {
            return None;
        }
        rest = after;
    }
    Some(url + rest)
}

fn is_usable(url: &str) -> bool {
    (1..MAX_URL_BYTES).contains(&url.len()) && !url.contains(char::is_control)
}
