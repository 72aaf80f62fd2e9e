//! The file that tells `aesp-faulty` which faults to inject.

use std::{fs, io, path::Path};

use serde::{Deserialize, Serialize};

/// The variable that names the file of a node's orders. Without it nothing breaks.
pub const ORDERS: &str = "AESP_FAULTS";

/// What a node is ordered to do wrong. Everything else is in order; without a file, everything is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Orders {
    /// Distinguishes these orders from the same ones given before, and decides what is random.
    pub seed: u64,
    /// What the store does.
    pub store: StoreFault,
    /// Which actors panic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crash: Option<Crash>,
}

/// What the store does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreFault {
    /// What a store should.
    #[default]
    None,
    /// Refuses everything.
    Unavailable,
    /// Answers nothing until the orders change; what waits goes on then.
    Stalled,
    /// Takes so long for each read and each commit.
    Slow {
        /// For each read.
        read_ms: u64,
        /// For each commit.
        commit_ms: u64,
    },
    /// Can't say whether commits landed: one in so many. Half of them did; of those that did not, some arrive late.
    Unknown {
        /// One commit in this many has an unknown outcome.
        one_in: u64,
        /// The share of the missing ones that arrive late.
        late_percent: u64,
    },
}

/// Which actors panic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Crash {
    /// Their kind, as supervision names it.
    pub actor: String,
    /// One in so many messages makes its actor panic.
    pub one_in: u64,
    /// How often, until there are other orders.
    pub times: u64,
}

impl Orders {
    /// Writes them for a node to find, whole or not at all.
    ///
    /// # Errors
    /// When they can't be written.
    pub fn write(&self, file: &Path) -> io::Result<()> {
        let draft = file.with_extension("draft");
        fs::write(&draft, serde_json::to_vec(self)?)?;
        fs::rename(draft, file)
    }

    /// Reads them; without a file there are none.
    ///
    /// # Errors
    /// When the file can't be read or says something else.
    pub fn read(file: &Path) -> io::Result<Self> {
        match fs::read(file) {
            Ok(text) => Ok(serde_json::from_slice(&text)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_come_back_and_nonsense_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("orders.json");
        assert_eq!(Orders::read(&file).unwrap(), Orders::default());
        let orders = Orders {
            seed: 7,
            store: StoreFault::Slow { read_ms: 1, commit_ms: 2 },
            crash: Some(Crash { actor: "tenant".into(), one_in: 1, times: 9 }),
        };
        orders.write(&file).unwrap();
        assert_eq!(Orders::read(&file).unwrap(), orders);
        fs::write(&file, r#"{"seed":1,"store":"gone"}"#).unwrap();
        assert!(Orders::read(&file).is_err());
    }
}
