//! Fuzz targets for bytes received from an LDAP server.

use ldap3::asn1::parse_tag;

use crate::{Kind, Settings, ber, dn, entry::Entry, message::Answer};

/// Reads a message, and the value of a control, as everything that either could be.
pub fn message(bytes: &[u8]) {
    for (name, value) in
        [("page", ber::next_page(bytes)), ("policy", ber::policy_error(bytes).map(|_| Vec::new()))]
    {
        assert!(value.is_none_or(|value| value.len() <= bytes.len()), "{name}");
    }
    drop((ber::next_changes(bytes), ber::sync_state(bytes), Answer::read(bytes)));
    let Ok((_, message)) = parse_tag(bytes) else { return };
    drop(ber::sync_info(message.clone()));
    let Some(entry) = Entry::read(message) else { return };
    let name = dn::normalized(&entry.dn);
    assert_eq!(dn::normalized(&name), name);
    for kind in [Kind::Ldap, Kind::ActiveDirectory] {
        let settings = format!(
            "kind = \"{}\"\nservers = [\"ldaps://x\"]\nbase = \"dc=x\"\nbind = \"cn=x\"\npassword = \"env:X\"",
            kind.name()
        );
        let settings = Settings::parse(&settings, "").expect("says enough");
        // Whoever has no id is nobody.
        assert!(settings.user(&entry).is_none_or(|(id, _)| !id.is_empty()));
        assert!(settings.group(&entry).is_none_or(|(id, _)| !id.is_empty()));
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_corpus_holds() {
        let folder = concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/ldap_message");
        let files: Vec<_> = fs::read_dir(folder).unwrap().collect();
        assert!(!files.is_empty());
        for file in files {
            message(&fs::read(file.unwrap().path()).unwrap());
        }
    }

    proptest! {
        #[test]
        fn any_bytes_are_read_without_harm(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            message(&bytes);
        }
    }
}
