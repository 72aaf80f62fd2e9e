//! User and group attributes. Those that the Host does not use are ignored, so that it stores no unnecessary personal data.
//!
//! Source: RFC 7643 §4.1–§4.3, §8.7.1.

use crate::schema::{Attribute, Kind};

const fn attribute(name: &'static str, kind: Kind, description: &'static str) -> Attribute {
    Attribute {
        name,
        description,
        kind,
        many: false,
        required: false,
        read_only: false,
        ignored: false,
        exact: false,
        unique: false,
        usual: &[],
    }
}

const fn text(name: &'static str, description: &'static str) -> Attribute {
    attribute(name, Kind::Text, description)
}

const fn read_only(attribute: Attribute) -> Attribute {
    Attribute { read_only: true, ..attribute }
}

const fn many(name: &'static str, parts: &'static [Attribute], description: &'static str) -> Attribute {
    Attribute { many: true, ..attribute(name, Kind::Complex(parts), description) }
}

const fn ignored(attribute: Attribute) -> Attribute {
    Attribute { ignored: true, ..attribute }
}

const EXTERNAL_ID: Attribute = Attribute { exact: true, ..text("externalId", "What the client calls it.") };
const PRIMARY: Attribute =
    attribute("primary", Kind::Boolean, "The one that is meant if one is; at most one is.");

/// Source: RFC 7643 §2.4.
const USUAL_PARTS: &[Attribute] = &[text("value", ""), text("display", ""), text("type", ""), PRIMARY];
const ADDRESS_PARTS: &[Attribute] = &[
    text("formatted", ""),
    text("streetAddress", ""),
    text("locality", ""),
    text("region", ""),
    text("postalCode", ""),
    text("country", ""),
    text("type", ""),
    PRIMARY,
];

const KINDS: &[&str] = &["work", "home", "other"];

pub(crate) const USER_ATTRIBUTES: &[Attribute] = &[
    EXTERNAL_ID,
    Attribute {
        required: true,
        unique: true,
        ..text("userName", "By what the person is known here; unique.")
    },
    attribute(
        "name",
        Kind::Complex(&[
            text("formatted", "The whole name."),
            text("familyName", "The family's name."),
            text("givenName", "The given name."),
            text("middleName", "What stands between."),
            text("honorificPrefix", "What stands before."),
            text("honorificSuffix", "What stands behind."),
        ]),
        "The parts of the real name.",
    ),
    text("displayName", "For people."),
    text("nickName", "What friends say."),
    text("title", "The post."),
    text("userType", "How the person belongs to the organisation."),
    text("preferredLanguage", "The language, as in Accept-Language."),
    text("locale", "How numbers and times are written."),
    text("timezone", "An IANA time zone."),
    attribute("active", Kind::Boolean, "Whether the person is let in."),
    many(
        "emails",
        &[
            text("value", "The address."),
            text("display", "For people."),
            Attribute { usual: KINDS, ..text("type", "What it is for.") },
            PRIMARY,
        ],
        "Addresses of mail.",
    ),
    many(
        "phoneNumbers",
        &[
            text("value", "The number."),
            text("display", "For people."),
            Attribute {
                usual: &["work", "home", "mobile", "fax", "pager", "other"],
                ..text("type", "What it is for.")
            },
            PRIMARY,
        ],
        "Numbers of telephones.",
    ),
    read_only(many(
        "groups",
        &[
            read_only(text("value", "The id of the group.")),
            read_only(attribute("$ref", Kind::Reference(&["Group"]), "The address of the group.")),
            read_only(text("display", "The name of the group.")),
            read_only(text("type", "Not stated: groups have no groups as members.")),
        ],
        "The groups that the person is in; groups say who is.",
    )),
    ignored(text("profileUrl", "")),
    ignored(text("password", "")),
    ignored(many("addresses", ADDRESS_PARTS, "")),
    ignored(many("ims", USUAL_PARTS, "")),
    ignored(many("photos", USUAL_PARTS, "")),
    ignored(many("entitlements", USUAL_PARTS, "")),
    ignored(many("roles", USUAL_PARTS, "")),
    ignored(many("x509Certificates", USUAL_PARTS, "")),
];

pub(crate) const ENTERPRISE_ATTRIBUTES: &[Attribute] = &[
    text("employeeNumber", "A number or other mark."),
    text("costCenter", "Who pays."),
    text("organization", "The organisation."),
    text("division", "The division."),
    text("department", "The department."),
    attribute(
        "manager",
        Kind::Complex(&[
            text("value", "The id of the manager."),
            attribute("$ref", Kind::Reference(&["User"]), "The address of the manager."),
            read_only(text("displayName", "The name of the manager.")),
        ]),
        "Whom the person reports to.",
    ),
];

pub(crate) const GROUP_ATTRIBUTES: &[Attribute] = &[
    EXTERNAL_ID,
    Attribute {
        required: true,
        unique: true,
        ..text("displayName", "Its name; unique. Roles and policies name it.")
    },
    many(
        "members",
        &[
            text("value", "The id of the user."),
            attribute("$ref", Kind::Reference(&["User"]), "The address of the user."),
            Attribute { usual: &["User"], ..text("type", "Groups have users only.") },
            text("display", "For people."),
        ],
        "Who is in it.",
    ),
];
