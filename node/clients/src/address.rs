use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use url::Url;

use crate::Error;

/// More than a path needs: clients expand `$NAME` in their files.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// Returns the address of a toolset, from that of the Host's MCP endpoint.
///
/// # Errors
/// [`Error::ToolsetName`], [`Error::NotTheEndpoint`].
pub fn toolset_url(endpoint: &Url, toolset: &str) -> Result<Url, Error> {
    // A URL drops these segments, and would lead to all tools.
    if matches!(toolset, "" | "." | "..") {
        return Err(Error::ToolsetName);
    }
    let path = endpoint.path().trim_end_matches('/');
    if !path.ends_with("/mcp") {
        return Err(Error::NotTheEndpoint);
    }
    let mut url = endpoint.clone();
    url.set_path(&format!("{path}/{}", utf8_percent_encode(toolset, ENCODED)));
    Ok(url)
}

/// Returns the name of the entry in a client's file. Each toolset has its own, so that several fit in one file.
pub(crate) fn entry_name(url: &Url) -> String {
    let Some((_, toolset)) = url.path().trim_end_matches('/').rsplit_once("/mcp/") else {
        return "aesp".to_owned();
    };
    // Clients build their tools' names from it, and take few characters there.
    let toolset = toolset.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    format!("aesp-{toolset}")
}
