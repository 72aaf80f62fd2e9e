//! Converts providers to and from their protobuf messages.

use std::str::FromStr;

use aesp_identity::OnTakenName;
use aesp_proto::v1;
use aesp_saml::{MetadataSource, Settings};
use jsonwebtoken::Algorithm;

use crate::{ClaimPath, Condition, Error, GroupRule, Mapping, Provider};

impl TryFrom<v1::IdentityProvider> for Provider {
    type Error = Error;

    /// What is not said stays as usual.
    fn try_from(wire: v1::IdentityProvider) -> Result<Self, Error> {
        let on_taken_name = match wire.on_taken_name() {
            v1::OnTakenName::Unspecified | v1::OnTakenName::Refuse => OnTakenName::Refuse,
            v1::OnTakenName::Qualify => OnTakenName::Qualify,
            v1::OnTakenName::Join => OnTakenName::Join,
        };
        let usual = Self::new(wire.name.parse()?, wire.issuer, wire.client_id);
        let secret = (!wire.client_secret.is_empty()).then(|| wire.client_secret.parse()).transpose();
        let algorithms: Result<Vec<_>, _> =
            wire.algorithms.iter().map(|name| Algorithm::from_str(name)).collect();
        let algorithms = algorithms.map_err(|_| Error::Invalid("there is no such algorithm".into()))?;
        let mapping = Mapping {
            subject: paths(wire.subject_claims)?,
            name: or_usual(paths(wire.name_claims)?, usual.mapping.name),
            groups: if wire.groups_claim.is_empty() {
                usual.mapping.groups
            } else {
                path(wire.groups_claim)?
            },
            attributes: wire
                .attribute_claims
                .into_iter()
                .map(|(name, claim)| Ok((name, path(claim)?)))
                .collect::<Result<_, Error>>()?,
            required: conditions(wire.required)?,
            rules: wire
                .claim_groups
                .into_iter()
                .map(|rule| Ok(GroupRule { group: rule.group.parse()?, when: conditions(rule.when)? }))
                .collect::<Result<_, Error>>()?,
        };
        let provider = Self {
            client_secret: secret.map_err(|error: aesp_keys::Invalid| Error::Invalid(error.to_string()))?,
            audiences: wire.audiences.into_iter().collect(),
            algorithms: or_usual(algorithms, usual.algorithms),
            scopes: or_usual(wire.scopes, usual.scopes),
            userinfo: wire.userinfo,
            introspect: wire.introspect,
            leeway_seconds: wire.leeway_seconds.map_or(usual.leeway_seconds, u64::from),
            session_seconds: match wire.session_seconds {
                0 => usual.session_seconds,
                seconds => seconds.into(),
            },
            on_taken_name,
            mapping,
            ca: (!wire.ca.is_empty()).then(|| wire.ca.into()),
            tls12: wire.tls12,
            saml: wire.saml.map(settings).transpose()?,
            ..usual
        };
        provider.check()?;
        Ok(provider)
    }
}

fn settings(wire: v1::SamlProvider) -> Result<Settings, Error> {
    let metadata = match (wire.metadata_url.is_empty(), wire.metadata.is_empty()) {
        (false, true) => MetadataSource::Address(wire.metadata_url),
        (true, false) => MetadataSource::Text(wire.metadata),
        _ => return Err(Error::Invalid("a SAML provider has metadata_url or metadata, one of them".into())),
    };
    let keys: Result<Vec<_>, aesp_keys::Invalid> = wire.keys.iter().map(|key| key.parse()).collect();
    Ok(Settings {
        metadata,
        keys: keys.map_err(|error| Error::Invalid(error.to_string()))?,
        idp_initiated: wire.idp_initiated,
        encrypted: wire.encrypted,
        id_attribute: (!wire.id_attribute.is_empty()).then_some(wire.id_attribute),
    })
}

fn saml(settings: &Settings) -> v1::SamlProvider {
    let (metadata_url, metadata) = match settings.metadata.clone() {
        MetadataSource::Address(address) => (address, String::new()),
        MetadataSource::Text(text) => (String::new(), text),
    };
    v1::SamlProvider {
        metadata_url,
        metadata,
        keys: settings.keys.iter().map(ToString::to_string).collect(),
        idp_initiated: settings.idp_initiated,
        encrypted: settings.encrypted,
        id_attribute: settings.id_attribute.clone().unwrap_or_default(),
    }
}

fn or_usual<T>(given: Vec<T>, usual: Vec<T>) -> Vec<T> {
    if given.is_empty() { usual } else { given }
}

fn path(text: String) -> Result<ClaimPath, Error> {
    text.try_into().map_err(|why: &str| Error::Invalid(why.into()))
}

fn paths(texts: Vec<String>) -> Result<Vec<ClaimPath>, Error> {
    texts.into_iter().map(path).collect()
}

fn conditions(wire: Vec<v1::ClaimCondition>) -> Result<Vec<Condition>, Error> {
    let condition = |one: v1::ClaimCondition| {
        Ok(Condition { claim: path(one.claim)?, any_of: one.any_of.into_iter().collect() })
    };
    wire.into_iter().map(condition).collect()
}

impl From<&Provider> for v1::IdentityProvider {
    fn from(provider: &Provider) -> Self {
        let conditions = |conditions: &[Condition]| {
            let wire = conditions.iter().map(|one| v1::ClaimCondition {
                claim: one.claim.to_string(),
                any_of: one.any_of.iter().cloned().collect(),
            });
            wire.collect()
        };
        let mapping = &provider.mapping;
        let on_taken_name = match provider.on_taken_name {
            OnTakenName::Refuse => v1::OnTakenName::Refuse,
            OnTakenName::Qualify => v1::OnTakenName::Qualify,
            OnTakenName::Join => v1::OnTakenName::Join,
        };
        let attributes = mapping.attributes.iter().map(|(name, claim)| (name.clone(), claim.to_string()));
        let rules = mapping.rules.iter().map(|rule| v1::ClaimGroup {
            group: rule.group.as_str().to_owned(),
            when: conditions(&rule.when),
        });
        Self {
            name: provider.name.to_string(),
            issuer: provider.issuer.clone(),
            client_id: provider.client_id.clone(),
            client_secret: provider.client_secret.as_ref().map(ToString::to_string).unwrap_or_default(),
            audiences: provider.audiences.iter().cloned().collect(),
            algorithms: provider.algorithms.iter().map(|algorithm| format!("{algorithm:?}")).collect(),
            scopes: provider.scopes.clone(),
            userinfo: provider.userinfo,
            introspect: provider.introspect,
            leeway_seconds: u32::try_from(provider.leeway_seconds).ok(),
            session_seconds: u32::try_from(provider.session_seconds).unwrap_or(u32::MAX),
            on_taken_name: on_taken_name.into(),
            name_claims: mapping.name.iter().map(ToString::to_string).collect(),
            groups_claim: mapping.groups.to_string(),
            attribute_claims: attributes.collect(),
            required: conditions(&mapping.required),
            claim_groups: rules.collect(),
            ca: provider.ca.as_ref().map(|path| path.display().to_string()).unwrap_or_default(),
            saml: provider.saml.as_ref().map(saml),
            subject_claims: mapping.subject.iter().map(ToString::to_string).collect(),
            tls12: provider.tls12,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    #[test]
    fn a_provider_travels_there_and_back() {
        let condition = v1::ClaimCondition { claim: "hd".into(), any_of: vec!["example.com".into()] };
        let wire = v1::IdentityProvider {
            name: "okta".into(),
            issuer: "https://idp.example".into(),
            client_id: "aesp".into(),
            client_secret: "env:OKTA_SECRET".into(),
            audiences: vec!["urn:aesp".into()],
            algorithms: vec!["ES256".into()],
            leeway_seconds: Some(0),
            subject_claims: vec!["oid".into()],
            tls12: true,
            attribute_claims: HashMap::from([("unit".into(), "/org/unit".into())]),
            required: vec![condition.clone()],
            claim_groups: vec![v1::ClaimGroup { group: "staff".into(), when: vec![condition] }],
            ..v1::IdentityProvider::default()
        };
        let provider = Provider::try_from(wire.clone()).unwrap();
        assert_eq!((provider.leeway_seconds, provider.session_seconds), (0, 43_200));
        assert_eq!(provider.scopes, ["profile", "email"]);
        assert_eq!(Provider::try_from(v1::IdentityProvider::from(&provider)).unwrap(), provider);
        let saml = v1::SamlProvider {
            metadata_url: "https://idp.example/metadata".into(),
            keys: vec!["file:/etc/aesp/saml.pem".into()],
            idp_initiated: true,
            id_attribute: "oid".into(),
            ..v1::SamlProvider::default()
        };
        let speaks_saml = v1::IdentityProvider {
            name: "adfs".into(),
            issuer: "urn:idp".into(),
            client_id: "urn:aesp".into(),
            saml: Some(saml),
            ..v1::IdentityProvider::default()
        };
        let speaks_saml = Provider::try_from(speaks_saml).unwrap();
        assert_eq!(Provider::try_from(v1::IdentityProvider::from(&speaks_saml)).unwrap(), speaks_saml);
        let spoils: [fn(&mut v1::IdentityProvider); 6] = [
            |wire| wire.saml = Some(v1::SamlProvider::default()),
            |wire| wire.name = "Okta".into(),
            |wire| wire.client_secret = "hunter2".into(),
            |wire| wire.algorithms = vec!["none".into()],
            |wire| wire.groups_claim = "\n".into(),
            |wire| wire.claim_groups[0].when.clear(),
        ];
        for (number, spoil) in spoils.into_iter().enumerate() {
            let mut wire = wire.clone();
            spoil(&mut wire);
            let refused = Provider::try_from(wire).map(drop);
            assert!(refused.is_err(), "{number}");
            assert!(!format!("{refused:?}").contains("hunter2"));
        }
    }
}
