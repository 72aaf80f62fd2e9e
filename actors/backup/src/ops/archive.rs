use std::{fs, path::Path, sync::Arc};

use aesp_keys::{SecretRef, SecretText};
use aesp_objects::{Error as ObjectsError, Files};
use aesp_outbound::{Cause, LateSecret};
use aesp_storage::KeyProvider;

use super::Error;
use crate::{ArchiveKey, Credentials, Target, ops::Settings};

/// Where the archive is, and what opens it.
#[derive(Clone)]
pub struct Location {
    pub(crate) target: Target,
    pub(crate) key: ArchiveKey,
    /// Where the old audit events lie, which are in no backup.
    pub(crate) audit: Option<aesp_retention::Archive>,
}

/// What an object store asks for, in the words of its own tools.
const ID: &[&str] = &["AWS_ACCESS_KEY_ID"];
const SECRET: &[&str] = &["AWS_SECRET_ACCESS_KEY", "AZURE_STORAGE_ACCOUNT_KEY", "GOOGLE_SERVICE_ACCOUNT_KEY"];
const SESSION_TOKEN: &[&str] = &["AWS_SESSION_TOKEN"];

impl Location {
    /// Reads the section and the files that it names.
    ///
    /// # Errors
    /// [`Error::Unconfigured`], [`Error::Credentials`], or that the target can't be one.
    pub fn of(settings: &Settings, provider: Arc<dyn KeyProvider>) -> Result<Self, Error> {
        let section = settings.backup.as_ref().ok_or(Error::Unconfigured)?;
        let credentials_file = section.credentials_file.as_deref();
        let secret = late_secret(settings, section.credentials.as_ref());
        let mut target = following(
            target(&section.target, credentials_file, section.ca.as_deref())?,
            "backup.credentials",
            secret,
        );
        if section.object_lock_days > 0 {
            target = target.with_object_lock(section.object_lock_days)?;
        }
        let description = provider.describe();
        Ok(Self { target, key: ArchiveKey { provider, description }, audit: audit_archive(settings)? })
    }
}

/// Opens where old audit events lie, and are moved to.
///
/// # Errors
/// [`Error::Credentials`], or that the target can't be one.
pub fn audit_archive(settings: &Settings) -> Result<Option<aesp_retention::Archive>, Error> {
    let Some(section) = &settings.audit_archive else { return Ok(None) };
    let credentials_file = section.credentials_file.as_deref();
    let secret = late_secret(settings, section.credentials.as_ref());
    let target = following(
        target(&section.target, credentials_file, section.ca.as_deref())?,
        "audit.archive.credentials",
        secret,
    );
    Ok(Some(aesp_retention::Archive::new(Files::open(&target)?, section.after())))
}

/// Returns an object store with the credentials of a file, or of the environment, and the authorities of another.
///
/// # Errors
/// [`Error::Credentials`], or that the target can't be one.
fn target(url: &str, file: Option<&Path>, ca: Option<&Path>) -> Result<Target, Error> {
    let mut credentials = match file {
        Some(path) => read(path)?,
        None => found(|name| std::env::var(name).ok()),
    };
    if let Some(path) = ca {
        let pem = fs::read_to_string(path).map_err(|error| unusable(path, &error.to_string()))?;
        credentials.roots_pem = Some(pem.replace('\u{feff}', ""));
    }
    Ok(Target::parse(url, credentials)?)
}

/// Prepares to read a secret when it is first needed: an unavailable secret store delays only what needs it, not the node.
pub(super) fn late_secret(settings: &Settings, reference: Option<&SecretRef>) -> Option<LateSecret> {
    reference.map(|reference| LateSecret::new(settings.secrets.clone(), Some(reference.clone())))
}

/// Returns the newest value of the secret that `key` of the configuration names.
pub(super) async fn read_secret(key: &str, secret: &LateSecret) -> Result<SecretText, ObjectsError> {
    secret.needed().await.map_err(|failure| match failure.cause {
        Cause::Unreachable => ObjectsError::Unavailable(failure.why.into()),
        _ => ObjectsError::Target(format!("{key}: {}", failure.why)),
    })
}

/// Has the target show what a secret holds, if there is one.
fn following(target: Target, key: &'static str, secret: Option<LateSecret>) -> Target {
    let Some(secret) = secret.map(Arc::new) else { return target };
    target.with_rotation(move || Box::pin(newest(key, Arc::clone(&secret))))
}

async fn newest(key: &str, secret: Arc<LateSecret>) -> Result<Credentials, ObjectsError> {
    let wrong = |why: &str| ObjectsError::Target(format!("{key}: {why}"));
    let text = read_secret(key, &secret).await?;
    let credentials = parse(text.expose()).map_err(|(line, what)| wrong(&format!("line {line}: {what}")))?;
    // Without one the machine's own identity would be shown, which nobody asked for.
    if credentials.secret.is_none() {
        return Err(wrong(&format!("it has none of {}", SECRET.join(", "))));
    }
    Ok(credentials)
}

/// Takes the credentials that `ask` knows.
fn found(ask: impl Fn(&str) -> Option<String>) -> Credentials {
    let first = |names: &[&str]| names.iter().find_map(|name| ask(name));
    Credentials {
        id: first(ID),
        secret: first(SECRET).map(Into::into),
        session_token: first(SESSION_TOKEN).map(Into::into),
        roots_pem: None,
    }
}

fn unusable(path: &Path, what: &str) -> Error {
    Error::Credentials { path: path.to_owned(), line: None, what: what.to_owned() }
}

/// Makes sure that nobody else can read or write a file with credentials.
///
/// # Errors
/// [`Error::Credentials`].
pub(super) fn check_private(path: &Path) -> Result<(), Error> {
    let failed = |error: std::io::Error| unusable(path, &error.to_string());
    if !aesp_storage::is_private(&fs::metadata(path).map_err(failed)?) {
        return Err(unusable(path, "may be read or written by others; run: chmod 600"));
    }
    Ok(())
}

fn read(path: &Path) -> Result<Credentials, Error> {
    let failed = |error: std::io::Error| unusable(path, &error.to_string());
    check_private(path)?;
    let text = fs::read_to_string(path).map_err(failed)?;
    parse(text.trim_start_matches('\u{feff}')).map_err(|(line, what)| Error::Credentials {
        path: path.to_owned(),
        line: Some(line),
        what: what.to_owned(),
    })
}

/// Reads `NAME=VALUE` lines, or reports which is wrong and how. Empty lines and those that begin with `#` are passed over.
fn parse(text: &str) -> Result<Credentials, (usize, &'static str)> {
    let mut pairs = Vec::new();
    for (at, line) in text.lines().map(str::trim).enumerate() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let (name, value) = line.split_once('=').ok_or((at + 1, "not NAME=VALUE"))?;
        let name = name.trim();
        if ![ID, SECRET, SESSION_TOKEN].concat().contains(&name) {
            // The name is not repeated: a bare key in base 64 looks like one.
            return Err((at + 1, "no credential that is known here"));
        }
        pairs.push((name, value.trim()));
    }
    Ok(found(|name| pairs.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use aesp_keys::Secrets;

    use super::*;

    fn written(text: &str, mode: u32) -> Result<Credentials, String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("credentials");
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        read(&path).map_err(|error| error.to_string())
    }

    #[tokio::test(start_paused = true)]
    async fn credentials_by_reference_are_followed_and_never_repeated() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("credentials");
        let secret = Arc::new(LateSecret::new(Secrets::new(Vec::new()), Some(SecretRef::File(path.clone()))));
        assert!(newest("key", Arc::clone(&secret)).await.is_err());
        for (text, expected) in [
            ("AWS_SECRET_ACCESS_KEY=one", Some("one")),
            ("canary==", None),
            ("AWS_ACCESS_KEY_ID=canary", None),
            ("AWS_SECRET_ACCESS_KEY=two", Some("two")),
        ] {
            fs::write(&path, text).unwrap();
            tokio::time::sleep(std::time::Duration::from_secs(130)).await;
            let read = newest("key", Arc::clone(&secret)).await;
            assert!(!format!("{read:?}").contains("canary"));
            let read = read.ok().map(|credentials| credentials.secret.unwrap());
            assert_eq!(read.as_deref().map(String::as_str), expected);
        }
    }

    #[test]
    fn credentials_are_read_and_never_repeated() {
        let text = "# for the bucket\nAWS_ACCESS_KEY_ID = one\nAWS_SECRET_ACCESS_KEY=two=three\n";
        let read = written(text, 0o600).unwrap();
        assert_eq!(
            (read.id.as_deref(), read.secret.as_deref().map(String::as_str)),
            (Some("one"), Some("two=three"))
        );
        assert!(read.session_token.is_none());
        let Err(exposed) = written(text, 0o640) else { panic!("others may read it") };
        assert!(exposed.contains("chmod 600") && !exposed.contains("two"));
        let Err(unknown) = written("AWS_SECRET=two\n", 0o600) else { panic!("a name that is none") };
        assert!(unknown.ends_with(":1: no credential that is known here"), "{unknown}");
        assert!(written("canary\n", 0o600).err().is_some_and(|text| !text.contains("canary")));
    }
}
