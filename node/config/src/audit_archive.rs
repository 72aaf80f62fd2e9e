use super::{AuditArchive, Error, validate::Check};

impl Check<'_> {
    pub(super) fn audit_archive(&self, mut archive: AuditArchive) -> Result<AuditArchive, Error> {
        let place = ["file:///", "s3://", "az://", "gs://"];
        let target = &archive.target;
        if !place.iter().any(|scheme| target.len() > scheme.len() && target.starts_with(scheme)) {
            let expected = "`file:///PATH`, `s3://BUCKET/PREFIX`, `az://ACCOUNT/CONTAINER/PREFIX` or `gs://BUCKET/PREFIX`";
            return self.invalid("audit.archive.target", target, expected);
        }
        if archive.after_days > 36_525 {
            return self.invalid("audit.archive.after_days", archive.after_days.to_string(), "at most 36525");
        }
        archive.ca = archive.ca.map(|path| self.beside("audit.archive.ca", path));
        archive.credentials_file =
            archive.credentials_file.map(|path| self.beside("audit.archive.credentials_file", path));
        let has_file = archive.credentials_file.is_some();
        archive.credentials = self.credentials("audit.archive.credentials", archive.credentials, has_file)?;
        Ok(archive)
    }
}
