//! Keeps the objects that all later ones depend on locked for as long as the newest: the archive's own file, its keys and its line starts.

use std::{iter, sync::PoisonError};

use time::Duration;

use super::{Shared, name};
use crate::{Error, Line};

impl Shared {
    /// Extends the locks once a day, before an object of `line` is written. A refusal does not stop backups: retention reports it.
    pub(super) async fn keep_locked(&self, line: Line) -> Result<(), Error> {
        let extended = || self.locks_extended.lock().unwrap_or_else(PoisonError::into_inner);
        let until = self.objects.locks_until();
        if *extended() == until {
            return Ok(());
        }
        match self.extend_locks(line).await {
            Err(error @ Error::Refused(_)) => {
                tracing::warn!(%error, "the lock on the backup keys was not extended")
            }
            other => other?,
        }
        *extended() = until;
        Ok(())
    }

    /// Extends the locks of the keys, and of the lines up to `newest`.
    pub(crate) async fn extend_locks(&self, newest: Line) -> Result<(), Error> {
        let Some(until) = self.objects.locks_until() else { return Ok(()) };
        let keys = self.objects.list(name::KEYS).await?.into_iter().map(|(name, _)| name);
        let lines = (1..=newest.0).map(|line| name::line(Line(line)));
        let needed: Vec<String> = iter::once(name::ARCHIVE.to_owned()).chain(keys).chain(lines).collect();
        for object in needed {
            // A day more, for an object that is written as the day ends.
            self.objects.lock(&object, until + Duration::DAY).await?;
        }
        Ok(())
    }
}
