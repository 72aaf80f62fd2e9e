//! The ports of the node on this machine, from its configuration file.

use std::{fs, path::Path};

use aesp_node_config::Listen;
use serde::Deserialize;

/// Where a node listens.
///
/// Only the ports are read, never the hosts: a file in the working directory must not send credentials to another machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ports {
    pub(crate) grpc: u16,
    pub(crate) https: u16,
}

/// The part of a node's configuration that has the ports.
#[derive(Deserialize)]
struct File {
    #[serde(default)]
    listen: Listen,
}

impl Default for Ports {
    fn default() -> Self {
        let listen = Listen::default();
        Self { grpc: listen.grpc.port(), https: listen.https.port() }
    }
}

impl Ports {
    /// Reads the file `config`, or else the one of the data directory that contains `ca`. Returns the defaults if it can't be read.
    pub(crate) fn find(config: Option<&Path>, ca: &Path) -> Self {
        let file = match (config, ca.parent().and_then(Path::parent)) {
            (Some(config), _) => config.to_path_buf(),
            (None, Some(data_dir)) => data_dir.join("aesp.toml"),
            (None, None) => return Self::default(),
        };
        fs::read_to_string(file).ok().and_then(|text| Self::parse(&text)).unwrap_or_default()
    }

    fn parse(text: &str) -> Option<Self> {
        let File { listen } = toml::from_str(text).ok()?;
        let defaults = Self::default();
        // With port 0, only the running node knows its port.
        let known = |port: u16, default: u16| if port == 0 { default } else { port };
        Some(Self {
            grpc: known(listen.grpc.port(), defaults.grpc),
            https: known(listen.https.port(), defaults.https),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_named_file_wins_over_the_data_directory_of_the_ca() {
        let folder = tempfile::tempdir().unwrap();
        let ca = folder.path().join("pki/ca.pem");
        assert_eq!(Ports::find(None, &ca), Ports { grpc: 9443, https: 8443 });

        let text = "node.name = 'a'\nlisten.grpc = '0.0.0.0:1'\nlisten.https = '[::1]:2'";
        fs::write(folder.path().join("aesp.toml"), text).unwrap();
        assert_eq!(Ports::find(None, &ca), Ports { grpc: 1, https: 2 });

        let named = folder.path().join("named.toml");
        fs::write(&named, "listen.grpc = '127.0.0.1:3'\nlisten.https = '127.0.0.1:0'").unwrap();
        assert_eq!(Ports::find(Some(&named), &ca), Ports { grpc: 3, https: 8443 });

        fs::write(&named, "not TOML").unwrap();
        assert_eq!(Ports::find(Some(&named), &ca), Ports::default());
    }
}
