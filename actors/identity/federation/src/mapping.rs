use std::collections::{BTreeMap, BTreeSet};

use aesp_identity::{GroupName, Person, PrincipalName, Proof, SourceName};
use aesp_proto::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{
    Refusal,
    claims::{ClaimPath, Claims},
};

/// How a provider's claims become a name, groups and attributes, and who is let in at all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Mapping {
    /// The first of these claims that is there identifies the person for ever. Empty for `sub`, or `uid` in Okta's access tokens.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subject: Vec<ClaimPath>,
    /// The first of these claims that is there names the person.
    pub name: Vec<ClaimPath>,
    /// The claim with the groups.
    pub groups: ClaimPath,
    /// What policies may ask for, and the claims that say it.
    pub attributes: BTreeMap<String, ClaimPath>,
    /// Without all of these nobody comes in.
    pub required: Vec<Condition>,
    /// Groups that a person is in because of other claims.
    pub rules: Vec<GroupRule>,
}

/// That a claim has one of these values; any, if there are none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// The claim.
    pub claim: ClaimPath,
    /// Its values.
    pub any_of: BTreeSet<String>,
}

/// A group for everybody whose claims meet all conditions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupRule {
    /// The group, as if the provider had named it.
    pub group: GroupName,
    /// What must hold.
    pub when: Vec<Condition>,
}

impl Default for Mapping {
    fn default() -> Self {
        let claim = ClaimPath::known;
        Self {
            subject: Vec::new(),
            name: vec![claim("preferred_username"), claim("email"), claim("sub")],
            groups: claim("groups"),
            attributes: BTreeMap::new(),
            required: Vec::new(),
            rules: Vec::new(),
        }
    }
}

impl Condition {
    pub(crate) fn holds(&self, claims: &Claims) -> bool {
        let Some(values) = claims.texts(&self.claim) else { return false };
        self.any_of.is_empty() || values.iter().any(|value| self.any_of.contains(value))
    }
}

impl Mapping {
    /// Returns the person, or the program, that verified claims are about.
    pub(crate) fn person(&self, source: &SourceName, claims: &Claims) -> Result<Person, Refusal> {
        if !self.required.iter().all(|condition| condition.holds(claims)) {
            return Err(Refusal::Required);
        }
        let id = self.subject(claims).ok_or(Refusal::Nobody)?;
        // An address that nobody has checked names whomever its holder likes.
        let unverified = claims
            .get("email_verified")
            .is_some_and(|verified| verified.as_bool() != Some(true) && verified.as_str() != Some("true"));
        let one = |path: &ClaimPath| {
            let claimed = claims.texts(path)?.into_iter().next().filter(|text| !text.is_empty())?;
            (!path.begins_at("email") || !unverified).then_some(claimed)
        };
        let name = self.name.iter().find_map(one).ok_or(Refusal::Nobody)?;
        let attributes = self.attributes.iter().filter_map(|(name, path)| Some((name.clone(), one(path)?)));
        let is_short = |text: &&str| text.len() <= 256 && !text.chars().any(char::is_control);
        let short = |claim: &str| claims.text(claim).filter(is_short).map(str::to_owned);
        Ok(Person {
            source: source.clone(),
            external_id: id.to_owned(),
            name: PrincipalName::of_person(&name),
            display_name: short("name"),
            email: if unverified { None } else { short("email") },
            groups: self.groups(claims)?,
            attributes: attributes.collect(),
            machine: is_machine(claims, id),
            active: true,
        })
    }

    /// Returns what the provider calls somebody for ever.
    pub(crate) fn subject<'c>(&self, claims: &'c Claims) -> Option<&'c str> {
        let id = if self.subject.is_empty() {
            // In Okta's access tokens `sub` is the login, and `uid` is what its id tokens have as `sub`.
            let of_okta = if claims.text("cid").is_some() { claims.text("uid") } else { None };
            of_okta.or_else(|| claims.text("sub"))
        } else {
            self.subject.iter().find_map(|path| claims.find(path)?.as_str())
        };
        id.filter(|id| !id.is_empty())
    }

    /// Returns whether the provider says that it has left out the groups, or another claim by which somebody gets a group or an attribute.
    ///
    /// Source: Microsoft identity platform, "Access token claims reference"; OpenID Connect Core §5.6.2.
    fn has_overage(&self, claims: &Claims) -> bool {
        let conditions = self.rules.iter().flat_map(|rule| &rule.when).map(|condition| &condition.claim);
        let read: Vec<&ClaimPath> =
            conditions.chain([&self.groups]).chain(self.attributes.values()).collect();
        let mut elsewhere =
            claims.get("_claim_names").and_then(Value::as_object).into_iter().flat_map(Map::keys);
        // Entra ID says `groups` also where it would have sent them as roles.
        elsewhere.any(|name| name == "groups" || read.iter().any(|path| path.begins_at(name)))
            || ["hasgroups", "groups:src1"].iter().any(|sign| claims.get(sign).is_some())
    }

    /// A group that can't be taken over is a refusal: a policy may forbid something to its members.
    pub(crate) fn groups(&self, claims: &Claims) -> Result<BTreeSet<GroupName>, Refusal> {
        if self.has_overage(claims) {
            return Err(Refusal::GroupsLeftOut);
        }
        let claimed = claims.find(&self.groups).map(|_| claims.texts(&self.groups).ok_or(Refusal::Groups));
        let claimed = claimed.transpose()?.into_iter().flatten().filter(|group| !group.is_empty());
        let claimed = claimed.map(|group| group.parse().map_err(|_| Refusal::Groups));
        let mut groups = claimed.collect::<Result<BTreeSet<GroupName>, Refusal>>()?;
        let ruled =
            self.rules.iter().filter(|rule| rule.when.iter().all(|condition| condition.holds(claims)));
        groups.extend(ruled.map(|rule| rule.group.clone()));
        Ok(groups)
    }
}

/// Returns whether a token was given to a program for itself.
///
/// Source: RFC 9068 §2.2 (`sub` is then the client's own id), and each provider's description of its tokens.
fn is_machine(claims: &Claims, id: &str) -> bool {
    let mut clients = ["client_id", "azp", "cid", "appid"].into_iter().filter_map(|name| claims.text(name));
    let of_keycloak =
        claims.text("preferred_username").and_then(|name| name.strip_prefix("service-account-"));
    let of_auth0 = id.strip_suffix("@clients");
    clients.any(|client| id == client || of_auth0 == Some(client))
        || of_keycloak.is_some_and(|name| claims.text("client_id").is_some_and(|client| client.eq_ignore_ascii_case(name)))
        // Entra ID, Kubernetes, GitHub Actions.
        || claims.text("idtyp") == Some("app")
        || ["kubernetes.io", "job_workflow_ref"].iter().any(|name| claims.get(name).is_some())
}

/// Returns how and when the person logged in at the provider. If a token does not say when, it was long ago: providers make new
/// tokens for weeks without asking the person anything.
pub(crate) fn proof(claims: &Claims, now: Timestamp) -> Result<Proof, Refusal> {
    let at = claims.auth_time()?;
    let at = at.map_or(Timestamp(0), |seconds| Timestamp(seconds.saturating_mul(1_000)).min(now));
    let amr = claims.texts(&ClaimPath::known("amr")).unwrap_or_default();
    Ok(Proof { at, acr: claims.text("acr").map(str::to_owned), amr: amr.into_iter().take(16).collect() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn person(mapping: &Mapping, claims: &Value) -> Result<Person, Refusal> {
        let claims = Claims::read(claims.to_string().as_bytes()).unwrap();
        mapping.person(&"okta".parse().unwrap(), &claims)
    }

    fn condition(claim: &str, any_of: &[&str]) -> Condition {
        let any_of = any_of.iter().map(|value| (*value).to_owned()).collect();
        Condition { claim: claim.parse().unwrap(), any_of }
    }

    #[test]
    fn claims_become_a_person() {
        let mapping = Mapping {
            attributes: BTreeMap::from([("unit".into(), "/org/unit".parse().unwrap())]),
            required: vec![condition("hd", &["example.com"])],
            rules: vec![GroupRule {
                group: "managers".parse().unwrap(),
                when: vec![condition("/org/level", &["7", "8"]), condition("manager", &[])],
            }],
            ..Mapping::default()
        };
        let mut claims = json!({
            "sub": "00u1", "email": "Ann@Example.com", "name": "Ann Lee", "groups": ["eng"], "hd": "example.com",
            "org": { "unit": "it", "level": 7 }, "manager": true,
        });
        let ann = person(&mapping, &claims).unwrap();
        assert_eq!((ann.external_id.as_str(), ann.name.as_str()), ("00u1", "ann@example.com"));
        assert_eq!(ann.groups().collect::<Vec<_>>(), ["okta:eng", "okta:managers"]);
        assert_eq!(ann.attributes["unit"], "it");
        assert!(!ann.machine && ann.active);

        claims["org"]["level"] = json!(1);
        assert_eq!(person(&mapping, &claims).unwrap().groups.len(), 1);
        claims["email_verified"] = json!(false);
        let ann = person(&mapping, &claims).unwrap();
        assert_eq!((ann.name.as_str(), ann.email), (PrincipalName::of_person("00u1").as_str(), None));
        claims["hd"] = json!("example.org");
        assert_eq!(person(&mapping, &claims), Err(Refusal::Required));
    }

    #[test]
    fn who_or_what_can_not_be_known_stays_out() {
        let mapping = Mapping::default();
        for (claims, refusal) in [
            (json!({ "email": "a@b" }), Refusal::Nobody),
            (json!({ "sub": "" }), Refusal::Nobody),
            (json!({ "sub": 7 }), Refusal::Nobody),
            (json!({ "sub": "a", "groups": ["a\nb"] }), Refusal::Groups),
            (json!({ "sub": "a", "groups": [{ "name": "eng" }] }), Refusal::Groups),
            (json!({ "sub": "a", "_claim_names": { "groups": "src1" } }), Refusal::GroupsLeftOut),
            (json!({ "sub": "a", "hasgroups": true }), Refusal::GroupsLeftOut),
        ] {
            assert_eq!(person(&mapping, &claims), Err(refusal), "{claims}");
        }
    }

    #[test]
    fn overage_is_refused_however_the_claim_is_named() {
        let overage = |claim: &str| json!({ "sub": "a", "_claim_names": { claim: "src1" } });
        let by = |path: &str| Mapping { groups: path.parse().unwrap(), ..Mapping::default() };
        let rule = GroupRule { group: "g".parse().unwrap(), when: vec![condition("teams", &["7"])] };
        let ruled = Mapping { rules: vec![rule], ..Mapping::default() };
        for (mapping, claim) in [
            (by("/groups"), "groups"),
            (by("roles"), "groups"),
            (by("/roles"), "roles"),
            (by("org.teams"), "org"),
            (ruled, "teams"),
        ] {
            assert_eq!(person(&mapping, &overage(claim)), Err(Refusal::GroupsLeftOut), "{mapping:?}");
        }
        assert!(person(&by("roles"), &overage("address")).is_ok());
    }

    #[test]
    fn a_program_is_distinguished_from_a_person() {
        let mapping = Mapping::default();
        assert!(person(&mapping, &json!({ "sub": "svc", "client_id": "svc" })).unwrap().machine);
        assert!(person(&mapping, &json!({ "sub": "x", "idtyp": "app" })).unwrap().machine);
        assert!(person(&mapping, &json!({ "sub": "svc@clients", "azp": "svc" })).unwrap().machine);
        assert!(!person(&mapping, &json!({ "sub": "ann@clients", "azp": "web" })).unwrap().machine);
        assert!(!person(&mapping, &json!({ "sub": "ann", "client_id": "web" })).unwrap().machine);
    }
}
