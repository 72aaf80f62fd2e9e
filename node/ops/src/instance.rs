use std::{
    fs::{File, OpenOptions, TryLockError},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
};

use aesp_node_config::Config;
use aesp_proto::{Error, ErrorCode};

/// Marks a node as running until it is dropped or the process ends, by a lock on `NAME.lock` in its data directory.
///
/// The lock only explains a second start. The cluster's lease is what keeps two nodes of one name apart, so a node also starts
/// where the file can't be written.
#[derive(Debug)]
pub struct Instance {
    _lock: Option<File>,
}

impl Instance {
    /// Takes the lock.
    ///
    /// # Errors
    /// If a process runs this node on the same gRPC address.
    pub fn claim(config: &Config) -> Result<Self, Error> {
        let name = &config.node.name;
        let address = config.listen.grpc;
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let Ok(mut file) = options.open(config.node.data_dir.join(format!("{name}.lock"))) else {
            return Ok(Self { _lock: None });
        };
        match file.try_lock() {
            Ok(()) => {
                // Without these details, a second start is still refused by the cluster or the listeners.
                drop(file.set_len(0).and_then(|()| writeln!(file, "{} {address}", std::process::id())));
                return Ok(Self { _lock: Some(file) });
            }
            Err(TryLockError::Error(_)) => return Ok(Self { _lock: None }),
            Err(TryLockError::WouldBlock) => {}
        }
        match io::read_to_string(file).unwrap_or_default().trim().split_once(' ') {
            Some((process, at)) if address.port() != 0 && at == address.to_string() => {
                let message = format!("node {name} is already running, as process {process} on {address}");
                Err(Error::new(ErrorCode::StateConflict, message)
                    .remedy("to restart it, stop that process first; to check on it: aesp doctor"))
            }
            // Another node with this name: the cluster refuses it, and records that.
            _ => Ok(Self { _lock: None }),
        }
    }
}
