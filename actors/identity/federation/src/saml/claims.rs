use aesp_saml::{Assertion, Refusal as Saml};
use serde_json::{Map, Value};

use crate::{Claims, Refusal};

const TRANSIENT: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:transient";
/// Entra ID sends it in place of more than 150 groups.
const GROUPS_LINK: &str = "http://schemas.microsoft.com/claims/groups.link";

/// What attributes are called that mean the same as a claim of OpenID Connect.
///
/// Source: RFC 4519; eduPerson; Microsoft's "SAML token claims reference".
const SAME: [(&str, &str); 13] = [
    ("urn:oid:0.9.2342.19200300.100.1.3", "email"),
    ("http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress", "email"),
    ("mail", "email"),
    ("urn:oid:2.16.840.1.113730.3.1.241", "name"),
    ("http://schemas.microsoft.com/identity/claims/displayname", "name"),
    ("displayName", "name"),
    ("urn:oid:0.9.2342.19200300.100.1.1", "preferred_username"),
    ("http://schemas.xmlsoap.org/ws/2005/05/identity/claims/upn", "preferred_username"),
    ("uid", "preferred_username"),
    ("http://schemas.microsoft.com/ws/2008/06/identity/claims/groups", "groups"),
    ("http://schemas.xmlsoap.org/claims/Group", "groups"),
    ("urn:oid:1.3.6.1.4.1.5923.1.5.1.1", "groups"),
    ("memberOf", "groups"),
];
/// What only tokens say, and no attribute.
const RESERVED: [&str; 6] = ["sub", "client_id", "azp", "idtyp", "hasgroups", "_claim_names"];

/// Returns what a provider has signed of somebody as claims, so that they are mapped as those of every provider: attributes by their names,
/// well-known ones by those of OpenID Connect as well.
pub(crate) fn claims(assertion: &Assertion, id_attribute: Option<&str>) -> Result<Claims, Refusal> {
    let mut claims = Map::new();
    for (name, values) in &assertion.attributes {
        if name == GROUPS_LINK {
            return Err(Refusal::GroupsLeftOut);
        }
        if !RESERVED.contains(&name.as_str()) {
            add(&mut claims, name, values);
        }
    }
    // What has the very name of the claim comes first.
    for (name, claim) in SAME {
        if let Some(value) = claims.get(name).cloned()
            && !claims.contains_key(claim)
        {
            claims.insert(claim.to_owned(), value);
        }
    }
    let id = match (id_attribute, &assertion.name_id) {
        (Some(attribute), _) => {
            claims.get(attribute).and_then(Value::as_str).ok_or(Refusal::Nobody)?.to_owned()
        }
        (None, Some(name)) if name.format.as_deref() == Some(TRANSIENT) => {
            return Err(Refusal::Saml(Saml::Transient));
        }
        (None, Some(name)) => name.value.clone(),
        (None, None) => return Err(Refusal::Nobody),
    };
    claims.insert("sub".into(), id.into());
    Ok(Claims::of(claims))
}

/// Adds values: one is a text, several are a list.
fn add(claims: &mut Map<String, Value>, name: &str, values: &[String]) {
    let mut all: Vec<Value> = match claims.remove(name) {
        Some(Value::Array(before)) => before,
        Some(before) => vec![before],
        None => Vec::new(),
    };
    all.extend(values.iter().cloned().map(Value::from));
    let value = if all.len() == 1 { all.remove(0) } else { Value::Array(all) };
    claims.insert(name.to_owned(), value);
}

#[cfg(test)]
mod tests {
    use aesp_saml::NameId;

    use super::*;
    use crate::Mapping;

    fn assertion(attributes: &[(&str, &[&str])]) -> Assertion {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        Assertion {
            name_id: Some(NameId { value: "00u1".into(), ..NameId::default() }),
            attributes: attributes.iter().map(|(name, values)| ((*name).to_owned(), texts(values))).collect(),
            ..Assertion::default()
        }
    }

    #[test]
    fn attributes_become_a_person_as_claims_do() {
        let groups = "http://schemas.xmlsoap.org/claims/Group";
        let said = assertion(&[
            ("mail", &["ann@example.com"]),
            (groups, &["eng"]),
            (groups, &["ops"]),
            ("sub", &["root"]),
        ]);
        let ann =
            |said: &Assertion, id| Mapping::default().person(&"okta".parse().unwrap(), &claims(said, id)?);
        let person = ann(&said, None).unwrap();
        assert_eq!((person.external_id.as_str(), person.name.as_str()), ("00u1", "ann@example.com"));
        assert_eq!(person.groups().collect::<Vec<_>>(), ["okta:eng", "okta:ops"]);
        assert_eq!(ann(&said, Some("mail")).unwrap().external_id, "ann@example.com");
        assert_eq!(ann(&said, Some("oid")), Err(Refusal::Nobody));
    }

    #[test]
    fn who_has_no_lasting_name_or_whose_groups_are_elsewhere_stays_out() {
        let mut said = assertion(&[(GROUPS_LINK, &["https://graph.example"])]);
        assert_eq!(claims(&said, None), Err(Refusal::GroupsLeftOut));
        said.attributes.clear();
        said.name_id =
            Some(NameId { value: "x".into(), format: Some(TRANSIENT.into()), ..NameId::default() });
        assert_eq!(claims(&said, None), Err(Refusal::Saml(Saml::Transient)));
        said.name_id = None;
        assert_eq!(claims(&said, None), Err(Refusal::Nobody));
    }
}
