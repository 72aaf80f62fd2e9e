use super::Backup;

const BLOBSTORE: &str = "blobstore://";

/// Returns what is wrong with a target, if anything is.
pub(super) fn check_target(backup: &Backup) -> Result<(), &'static str> {
    let target = &backup.target;
    if target.strip_prefix("file:///").is_some_and(|path| !path.is_empty() && !path.contains('?')) {
        return Ok(());
    }
    let wrong = "`file:///PATH` or `blobstore://KEY@HOST[:PORT]/NAME?bucket=BUCKET&region=REGION` for a store on FoundationDB";
    let rest = target.strip_prefix(BLOBSTORE).ok_or(wrong)?;
    // FoundationDB takes all before the first `@` for the login; a secret may have a slash in it.
    let (login, rest) = rest.split_once('@').unwrap_or(("", rest));
    if login.contains(':') {
        return Err("without the secret, which belongs in backup.credentials_file");
    }
    let (head, options) = rest.split_once('?').ok_or(wrong)?;
    let (host, name) = head.split_once('/').ok_or(wrong)?;
    if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-./".contains(&byte)) {
        return Err("a URL whose NAME has only letters, digits and `_-./`");
    }
    let has = |key: &str| {
        options.split('&').any(|option| option.strip_prefix(key).is_some_and(|value| !value.is_empty()))
    };
    let malformed = login.contains(['/', '?'])
        || host.contains('@')
        || host.is_empty()
        || name.trim_matches('/').is_empty();
    // Without a region FoundationDB guesses one from the host's name, or refuses.
    if malformed || !has("bucket=") || !has("region=") { Err(wrong) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_are_checked() {
        let check = |target: &str| check_target(&Backup { target: target.into(), ..Default::default() });
        for good in [
            "file:///b",
            "blobstore://key@host:443/name?bucket=b&region=r",
            "blobstore://host/a/b?region=r&bucket=b",
        ] {
            assert!(check(good).is_ok(), "{good}");
        }
        for wrong in [
            "",
            "/b",
            "file:///",
            "file://b",
            "s3://b/p",
            "blobstore://key@host/name",
            "blobstore://key@host/?bucket=b&region=r",
            "blobstore://key@host/name?bucket=&region=r",
            "blobstore://key@host/name?bucket=b",
            "blobstore://key@host/a%20b?bucket=b&region=r",
            "blobstore:///name?bucket=b&region=r",
            "file:///b?x=y",
        ] {
            assert!(check(wrong).is_err(), "{wrong}");
        }
        assert!(
            check("blobstore://key:can/ary@host/name?bucket=b").unwrap_err().contains("credentials_file")
        );
    }
}
