//! Notices that the saved login is for another Host than the data directory at hand.

use std::{fs, path::Path};

use super::{ports::Ports, profile::Profile};

/// A saved login that takes precedence over the data directory of another Host.
#[derive(Debug)]
pub(crate) struct OtherHost {
    /// Names both Hosts.
    pub(crate) conflict: String,
    /// How to reach the Host of the data directory.
    pub(crate) remedy: String,
}

impl OtherHost {
    /// Compares the saved CA certificate with that of the data directory. Returns nothing if they agree, or one is missing.
    pub(crate) fn find(saved: &Profile, local_ca: &Path) -> Option<Self> {
        let saved_ca = saved.ca.as_deref()?;
        let local = fs::read_to_string(local_ca).ok()?;
        // The saved file may be a bundle.
        if fs::read_to_string(saved_ca).ok()?.contains(local.trim()) {
            return None;
        }
        let mut flags = format!("--ca {}", local_ca.display());
        if saved.endpoint.is_some() {
            let port = Ports::find(None, local_ca)
                .map_or_else(|_| "PORT".to_owned(), |ports| ports.grpc.to_string());
            flags = format!("{flags} --endpoint https://localhost:{port}");
        }
        let data_dir = local_ca.parent()?.parent()?;
        let data_dir = if data_dir.as_os_str().is_empty() { Path::new(".") } else { data_dir }.display();
        Some(Self {
            conflict: format!(
                "this command uses the saved login, which is for the Host of {}, not for the one in {data_dir}",
                saved_ca.display()
            ),
            remedy: format!(
                "to use the Host in {data_dir}, log in with its key: AESP_API_KEY=… aesp login {flags}"
            ),
        })
    }
}
