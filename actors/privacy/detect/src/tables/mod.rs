//! The built-in types, as data. Tests run every row's examples.

mod credentials;
mod national;
mod personal;

use crate::{
    BINARY,
    Classification::{Confidential, Internal, Public, Restricted},
    TOKEN,
    keys::Role,
    rule::{Kind, Row, row},
};

const PERSONAL: Kind = (&["pii"], Confidential, false);
const CONTACT: Kind = (&["pii"], Confidential, true);
const IDENTIFIER: Kind = (&["pii"], Restricted, true);
const CARD: Kind = (&["pci", "pii"], Restricted, true);
const CARD_DETAIL: Kind = (&["pci", "pii"], Restricted, false);
const HEALTH: Kind = (&["phi", "pii"], Restricted, true);
const SECRET: Kind = (&["secret"], Restricted, false);

static OWN: [Row; 2] = [
    row(TOKEN, "a token of the Host", (&[], Public, false)),
    row(BINARY, "binary content", (&["binary"], Internal, false)),
];

pub(crate) fn rows() -> impl Iterator<Item = &'static Row> {
    [personal::ROWS, national::ROWS, credentials::ROWS, &OWN].into_iter().flatten()
}

/// Keys whose value may be a person's name, and under which `name` is one.
const PERSONS: &str = "customer|user|author|committer|owner|person|people|patient|employee|member|contact|passenger|traveler|traveller|\
    guest|student|teacher|doctor|physician|recipient|sender|assignee|reporter|reviewer|manager|holder|cardholder|applicant|candidate|\
    buyer|payer|payee|beneficiary|subscriber|attendee|participant|organizer|spouse|guardian|mother|father|staff|signer|requester|\
    approver|creator|created by|updated by|signed by|resident|insured|borrower|visitor|supervisor|assigned to|modified by|approved by|\
    referred by|next of kin|sales rep|assistant|emergency contact";

/// Keys that name somebody else than the person whom a record is about.
pub(crate) const THIRD_PARTIES: &str = "owner|manager|supervisor|assignee|assigned to|created by|updated by|modified by|approved by|\
    signed by|referred by|creator|approver|reviewer|reporter|emergency contact|next of kin|doctor|physician|sales rep|assistant|spouse|\
    guardian|mother|father|teacher";

pub(crate) const ROLES: [(Role, &str); 6] = [
    (Role::Person, PERSONS),
    (Role::Person, "billing|shipping|billing details|mailing|delivery|profile|individual|client|lead|driver"),
    (
        Role::Thing,
        "repository|repositories|repo|product|item|company|companies|organization|organisation|org|business|business profile|team|group|\
         project|app|application|package|file|label|plan|tool|service|store|shop|vendor|merchant|brand|bank|hotel|restaurant|channel|\
         event|table|column|enterprise|department|campaign|list|license",
    ),
    (
        Role::Serial,
        "id|uuid|guid|sku|ean|upc|gtin|isbn|barcode|order|invoice|tracking|serial|timestamp|time|ts|nonce|hash|sha|seq|sequence|offset|\
         size|count|amount|balance|total|page token|next token|continuation token|sync token|pagination token|cancellation token|\
         idempotency token|client request token|cursor",
    ),
    (Role::Version, "version|ver|release|build|firmware|oid|section"),
    (Role::Filler, "number|no|num|nr|value|home|work|primary|secondary|formatted|raw"),
];
