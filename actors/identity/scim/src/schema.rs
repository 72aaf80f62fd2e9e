use serde_json::{Value, json};

use crate::table::{ENTERPRISE_ATTRIBUTES, GROUP_ATTRIBUTES, USER_ATTRIBUTES};

/// The schema of users.
pub const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
/// The schema of groups.
pub const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
/// What enterprises add to users.
pub const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// What an attribute may have.
///
/// Source: RFC 7643 §2.2, §7.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attribute {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) kind: Kind,
    pub(crate) many: bool,
    pub(crate) required: bool,
    pub(crate) read_only: bool,
    /// Taken, and not kept.
    pub(crate) ignored: bool,
    pub(crate) exact: bool,
    pub(crate) unique: bool,
    /// Values that are usual.
    pub(crate) usual: &'static [&'static str],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Boolean,
    /// The address of resources of these types.
    Reference(&'static [&'static str]),
    Complex(&'static [Attribute]),
}

impl Attribute {
    pub(crate) fn parts(&self) -> &'static [Self] {
        match self.kind {
            Kind::Complex(parts) => parts,
            _ => &[],
        }
    }

    fn described(&self) -> Value {
        let kind = match self.kind {
            Kind::Text => "string",
            Kind::Boolean => "boolean",
            Kind::Reference(_) => "reference",
            Kind::Complex(_) => "complex",
        };
        let mut described = json!({
            "name": self.name,
            "type": kind,
            "multiValued": self.many,
            "description": self.description,
            "required": self.required,
            "caseExact": self.exact,
            "mutability": if self.read_only { "readOnly" } else { "readWrite" },
            "returned": "default",
            "uniqueness": if self.unique { "server" } else { "none" },
        });
        if !self.usual.is_empty() {
            described["canonicalValues"] = self.usual.into();
        }
        if let Kind::Reference(types) = self.kind {
            described["referenceTypes"] = types.into();
        }
        if !self.parts().is_empty() {
            described["subAttributes"] = self.parts().iter().map(Self::described).collect();
        }
        described
    }
}

/// What a sort of resource may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schema {
    pub(crate) id: &'static str,
    /// `User` or `Group`.
    pub name: &'static str,
    /// The last part of the address of all of them.
    pub endpoint: &'static str,
    pub(crate) attributes: &'static [Attribute],
    pub(crate) extension: Option<(&'static str, &'static [Attribute])>,
}

impl Schema {
    /// What users may have.
    pub const USERS: Self = Self {
        id: USER,
        name: "User",
        endpoint: "Users",
        attributes: USER_ATTRIBUTES,
        extension: Some((ENTERPRISE, ENTERPRISE_ATTRIBUTES)),
    };
    /// What groups may have.
    pub const GROUPS: Self =
        Self { id: GROUP, name: "Group", endpoint: "Groups", attributes: GROUP_ATTRIBUTES, extension: None };

    fn described(&self, base: &str) -> Value {
        let mut described = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ResourceType"],
            "id": self.name,
            "name": self.name,
            "endpoint": format!("/{}", self.endpoint),
            "description": format!("{}s of the tenant", self.name),
            "schema": self.id,
            "meta": { "resourceType": "ResourceType", "location": format!("{base}/ResourceTypes/{}", self.name) },
        });
        if let Some((id, _)) = self.extension {
            described["schemaExtensions"] = json!([{ "schema": id, "required": false }]);
        }
        described
    }
}

/// Returns the sorts of resources, as clients read them below `base`.
///
/// Source: RFC 7643 §6.
#[must_use]
pub fn resource_types(base: &str) -> Vec<Value> {
    [Schema::USERS, Schema::GROUPS].iter().map(|schema| schema.described(base)).collect()
}

/// Returns what resources may have, as clients read it below `base`.
///
/// Source: RFC 7643 §7.
#[must_use]
pub fn schemas(base: &str) -> Vec<Value> {
    let all = [
        (USER, "User", USER_ATTRIBUTES),
        (GROUP, "Group", GROUP_ATTRIBUTES),
        (ENTERPRISE, "EnterpriseUser", ENTERPRISE_ATTRIBUTES),
    ];
    let described = all.into_iter().map(|(id, name, attributes)| {
        json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Schema"],
            "id": id,
            "name": name,
            "description": format!("{name}, as RFC 7643 has it, without what the Host has no use for"),
            "attributes": attributes.iter().filter(|one| !one.ignored).map(Attribute::described).collect::<Vec<_>>(),
            "meta": { "resourceType": "Schema", "location": format!("{base}/Schemas/{id}") },
        })
    });
    described.collect()
}

/// Returns what the Host can do, as clients read it below `base`.
///
/// Source: RFC 7643 §5.
#[must_use]
pub fn service_provider_config(base: &str, most: usize) -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"],
        "patch": { "supported": true },
        "bulk": { "supported": false, "maxOperations": 0, "maxPayloadSize": 0 },
        "filter": { "supported": true, "maxResults": most },
        "changePassword": { "supported": false },
        "sort": { "supported": false },
        "etag": { "supported": true },
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "Bearer token",
            "description": "The API key of a service account, or an access token.",
            "specUri": "https://www.rfc-editor.org/info/rfc6750",
            "primary": true,
        }],
        "meta": { "resourceType": "ServiceProviderConfig", "location": format!("{base}/ServiceProviderConfig") },
    })
}
