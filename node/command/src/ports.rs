//! The ports of the node on this machine, from its configuration file.

use std::path::Path;

use aesp_node_config::{Error, Listen, load_listen};

/// Where a node listens.
///
/// Only the ports are read, never the hosts: a file in the working directory must not send credentials to another machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ports {
    pub(crate) grpc: u16,
    pub(crate) https: u16,
}

impl Default for Ports {
    fn default() -> Self {
        let listen = Listen::default();
        Self { grpc: listen.grpc.port(), https: listen.https.port() }
    }
}

impl Ports {
    /// Reads the file `config`, or else the one of the data directory that contains `ca`. Returns the defaults if that directory has no
    /// file that this user may read.
    pub(crate) fn find(config: Option<&Path>, ca: &Path) -> Result<Self, Error> {
        match (config, ca.parent().and_then(Path::parent)) {
            (Some(config), _) => Self::read(config),
            (None, Some(data_dir)) => match Self::read(&data_dir.join("aesp.toml")) {
                Err(Error::Unreadable { .. }) => Ok(Self::default()),
                read => read,
            },
            (None, None) => Ok(Self::default()),
        }
    }

    fn read(file: &Path) -> Result<Self, Error> {
        let listen = load_listen(file)?;
        let defaults = Self::default();
        // With port 0, only the running node knows its port.
        let known = |port: u16, default: u16| if port == 0 { default } else { port };
        Ok(Self {
            grpc: known(listen.grpc.port(), defaults.grpc),
            https: known(listen.https.port(), defaults.https),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_named_file_wins_over_the_data_directory_of_the_ca() {
        let folder = tempfile::tempdir().unwrap();
        let ca = folder.path().join("pki/ca.pem");
        assert_eq!(Ports::find(None, &ca).unwrap(), Ports { grpc: 9443, https: 8443 });

        let text = "node.name = 'a'\nlisten.grpc = '0.0.0.0:1'\nlisten.https = '[::1]:2'";
        fs::write(folder.path().join("aesp.toml"), text).unwrap();
        assert_eq!(Ports::find(None, &ca).unwrap(), Ports { grpc: 1, https: 2 });

        let named = folder.path().join("named.toml");
        fs::write(&named, "listen.grpc = '127.0.0.1:3'\nlisten.https = '127.0.0.1:0'").unwrap();
        assert_eq!(Ports::find(Some(&named), &ca).unwrap(), Ports { grpc: 3, https: 8443 });
    }

    #[test]
    fn an_invalid_file_is_refused_with_its_cause() {
        let folder = tempfile::tempdir().unwrap();
        let ca = folder.path().join("pki/ca.pem");
        let file = folder.path().join("aesp.toml");
        assert!(matches!(Ports::find(Some(&file), &ca), Err(Error::Unreadable { .. })));
        for (text, cause) in [
            ("not TOML", "aesp.toml:1: not valid TOML"),
            ("[listen]\ngrpc = '7000'", "aesp.toml:2: `listen.grpc`"),
            ("[listen]\ngrcp = '127.0.0.1:1'", "did you mean `listen.grpc`?"),
            ("[lisen]\ngrpc = '127.0.0.1:1'", "unknown key `lisen`"),
        ] {
            fs::write(&file, text).unwrap();
            for config in [None, Some(file.as_path())] {
                let error = Ports::find(config, &ca).unwrap_err().to_string();
                assert!(error.contains(cause), "{error}");
            }
        }
    }
}
