use std::collections::HashMap;

use ldap3::asn1::StructureTag;

/// An entry as a server sent it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) dn: String,
    /// By lower-case name.
    attributes: HashMap<String, Vec<Vec<u8>>>,
}

impl Entry {
    /// Reads an entry; nothing if it is none.
    ///
    /// Source: RFC 4511 §4.5.2.
    pub(crate) fn read(message: StructureTag) -> Option<Self> {
        let mut parts = message.match_id(4)?.expect_constructed()?.into_iter();
        let dn = text(parts.next()?)?;
        let mut attributes = HashMap::new();
        for attribute in parts.next()?.expect_constructed()? {
            let mut parts = attribute.expect_constructed()?.into_iter();
            let mut name = text(parts.next()?)?;
            name.make_ascii_lowercase();
            let values = parts.next()?.expect_constructed()?;
            let values = values.into_iter().map(StructureTag::expect_primitive).collect::<Option<_>>()?;
            attributes.insert(name, values);
        }
        Some(Self { dn, attributes })
    }

    /// Returns the first value of an attribute.
    pub(crate) fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.all(name).first().map(Vec::as_slice)
    }

    /// Returns the first value of an attribute, if it is text.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.bytes(name).and_then(|value| str::from_utf8(value).ok())
    }

    /// Returns the first value of an attribute, if it is a number.
    pub(crate) fn number(&self, name: &str) -> Option<i64> {
        self.text(name)?.parse().ok()
    }

    /// Returns all values of an attribute that are text.
    pub(crate) fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        self.all(name).iter().filter_map(|value| str::from_utf8(value).ok())
    }

    /// Returns all values of an attribute.
    pub(crate) fn all(&self, name: &str) -> &[Vec<u8>] {
        // Among a handful this is quicker than normalising the name and hashing it.
        let found = self.attributes.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map(|(_, values)| values.as_slice()).unwrap_or_default()
    }

    /// Returns how much memory its values take.
    pub(crate) fn size_bytes(&self) -> usize {
        self.attributes.values().flatten().map(|value| size_of::<Vec<u8>>() + value.len()).sum()
    }

    /// Returns from which value on the rest of an attribute must be asked for: Active Directory sends no more than 1,500 at once.
    ///
    /// Source: MS-ADTS 3.1.1.3.1.3.3.
    pub(crate) fn rest_from(&self, name: &str) -> Option<usize> {
        let start = format!("{};range=", name.to_ascii_lowercase());
        let (_, end) = self.attributes.keys().find_map(|key| key.strip_prefix(&start))?.split_once('-')?;
        end.parse::<usize>().ok()?.checked_add(1)
    }

    /// Adds the values of a part of an attribute to those that are there.
    pub(crate) fn add_part(&mut self, name: &str, mut part: Self) {
        let name = name.to_ascii_lowercase();
        let start = format!("{name};range=");
        let mut added = self.take(&start);
        added.extend(part.take(&start));
        added.extend(part.attributes.remove(&name).unwrap_or_default());
        self.attributes.entry(name).or_default().extend(added);
    }

    fn take(&mut self, start: &str) -> Vec<Vec<u8>> {
        let keys: Vec<String> =
            self.attributes.keys().filter(|key| key.starts_with(start)).cloned().collect();
        keys.iter().filter_map(|key| self.attributes.remove(key)).flatten().collect()
    }

    #[cfg(test)]
    pub(crate) fn of(dn: &str, attributes: &[(&str, &[&[u8]])]) -> Self {
        let attributes = attributes.iter().map(|(name, values)| {
            (name.to_ascii_lowercase(), values.iter().map(|value| value.to_vec()).collect())
        });
        Self { dn: dn.into(), attributes: attributes.collect() }
    }
}

fn text(tag: StructureTag) -> Option<String> {
    String::from_utf8(tag.expect_primitive()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_of_an_attribute_become_one() {
        let mut entry = Entry::of("cn=g", &[("member", &[]), ("member;range=0-1", &[b"a", b"b"])]);
        assert_eq!(entry.rest_from("Member"), Some(2));
        entry.add_part("Member", Entry::of("cn=g", &[("member;range=2-*", &[b"c"])]));
        assert_eq!(entry.texts("member").collect::<Vec<_>>(), ["a", "b", "c"]);
        assert_eq!(entry.rest_from("member"), None);
    }
}
