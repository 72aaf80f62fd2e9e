use aesp_backup::ops::Settings;
use aesp_keys::{SecretRef, Secrets};

use super::{Backup, Config, Engine, Error, validate::Check};

impl Config {
    /// Returns what backups, drills and restores need.
    ///
    /// # Errors
    /// If credentials are given by reference, and a file of the key managers' configuration can't be used.
    pub fn backup_settings(&self) -> Result<Settings, aesp_storage::Error> {
        let backup = self.backup.clone();
        let audit_archive = self.audit.archive.clone();
        let by_reference = backup.as_ref().is_some_and(|section| section.credentials.is_some())
            || audit_archive.as_ref().is_some_and(|section| section.credentials.is_some());
        let secrets = if by_reference { self.keys.secrets()? } else { Secrets::new(Vec::new()) };
        let (lmdb_path, fdb) = match self.store.engine() {
            Some(Engine::Lmdb(path)) => (Some(path), None),
            Some(Engine::Fdb(path)) => (None, Some(self.store.fdb.options(&path))),
            _ => (None, None),
        };
        let is_postgres = self.store.engine() == Some(Engine::Postgres);
        let postgres = if is_postgres { Some(self.postgres_options()?) } else { None };
        Ok(Settings {
            backup,
            audit_archive,
            lmdb_path,
            lmdb: self.store.lmdb_options(),
            fdb,
            postgres,
            secrets,
        })
    }
}

impl Check<'_> {
    /// On PostgreSQL the Host takes no backups, so every key but `drill_hours` would do nothing.
    pub(super) fn backup_postgres(&self, backup: Backup) -> Result<Backup, Error> {
        let table = |section: &Backup| toml::Table::try_from(section).unwrap_or_default();
        let allowed = Backup { drill_hours: backup.drill_hours, ..Backup::default() };
        if backup == allowed {
            return Ok(backup);
        }
        let usual = table(&allowed);
        let set = table(&backup).into_iter().find(|(key, value)| usual.get(key) != Some(value));
        let key = set.map_or_else(|| "backup".to_owned(), |(key, _)| format!("backup.{key}"));
        let expected = "left out for a store on PostgreSQL, whose own tools back it up: [backup] has only drill_hours there";
        Err(self.refusal(&key, "set", expected.into()))
    }

    /// Checks the reference that `key` has. It is refused where the section names a file of credentials, too.
    pub(super) fn credentials(
        &self,
        key: &'static str,
        reference: Option<SecretRef>,
        has_file: bool,
    ) -> Result<Option<SecretRef>, Error> {
        match reference {
            Some(reference) if has_file => {
                self.invalid(key, reference, "left out where there is a credentials_file")
            }
            Some(SecretRef::File(path)) => Ok(Some(SecretRef::File(self.beside(key, path)))),
            other => Ok(other),
        }
    }
}
