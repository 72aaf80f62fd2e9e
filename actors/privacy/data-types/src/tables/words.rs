//! The words of keys that name no type, but say how the others are read.

use aesp_values::languages::{LEADING_PASSWORDS, OPENED, TRANSLATIONS};

use crate::{
    keys::{Keys, Role, Stem, damaged},
    rule::list,
};

/// Keys whose value may be a person's name, and under which `name` is one.
pub(super) const PERSONS: &str = "customer|user|author|committer|owner|person|people|patient|employee|member|contact|passenger|traveler|\
    traveller|guest|student|teacher|doctor|physician|recipient|sender|assignee|reporter|reviewer|manager|holder|cardholder|applicant|\
    candidate|buyer|payer|payee|beneficiary|subscriber|attendee|participant|organizer|spouse|guardian|mother|father|mum|mom|dad|staff|signer|\
    requester|approver|creator|created by|updated by|signed by|resident|insured|guarantor|borrower|visitor|supervisor|assigned to|modified by|\
    approved by|referred by|next of kin|sales rep|salesperson|emergency contact|nurse|recruiter|reports to|card owner|card member|\
    submitter|remitter|counterparty|consignee|addressee|debtor|creditor|ship to|bill to|sold to|deliver to|\
    maintainer|contributor|project lead|team lead|submitted by|booked by|watcher|nok|mgr|apologies|absentee|attn|chairperson|chaired by|requested by|\
    attending|surgeon|clinician|seen by|caller|volunteer|claimant|homeowner|leaseholder|interviewee|athlete|taxpayer|trainee|apprentice|registrant|donor|policyholder|\
    prepared by|checked by|written by|handled by|reported by|reviewed by|tested by|acked by|suggested by|authored by|signed off by|\
    closed by|entered by|completed by|authorised by|authorized by|witnessed by";

/// Things whose items may be people: `sales_team`, `mailing_list`.
const GROUPS: &str = "team|group|department|list|application";

/// Keys that name somebody else than the person whom a record is about.
const THIRD_PARTIES: &str = "owner|manager|supervisor|assignee|assigned to|created by|updated by|modified by|approved by|signed by|\
    submitted by|referred by|reports to|creator|approver|reviewer|reporter|emergency|emergency contact|next of kin|doctor|physician|nurse|sales rep|\
    salesperson|rep|representative|agent|advisor|adviser|recruiter|referrer|referee|assistant|spouse|guardian|mother|father|mum|mom|dad|carer|teacher|\
    guarantor|insured|watcher|nok|mgr|attending|surgeon|clinician|seen by|\
    prepared by|checked by|written by|handled by|reported by|reviewed by|tested by|acked by|suggested by|authored by|signed off by|\
    closed by|entered by|completed by|authorised by|authorized by|witnessed by";

const ROLES: [(Role, &str); 7] = [
    (Role::Person, PERSONS),
    (
        Role::Person,
        "billing|shipping|billing details|mailing|delivery|profile|individual|client|lead|driver|assistant|emergency|your|birth|\
         customer party|buyer trade party|ship to trade party|customer ref|employee ref|cust|emp|empl|ee|mbr|rep|representative|advisor|adviser|cdtr|dbtr|initg pty|ctct dtls|ownr|invcr|invcee",
    ),
    (
        Role::Thing,
        "repository|repositories|repo|product|item|company|companies|organization|organisation|org|business|business profile|team|group|\
         project|app|application|package|file|label|plan|tool|service|store|shop|vendor|merchant|brand|bank|hotel|restaurant|channel|\
         event|table|column|enterprise|department|campaign|list|license|shipping line|shipping lines|shipping method|shipping rate",
    ),
    (
        Role::Serial,
        "id|member id|subscriber id|id number|id no|id num|id nr|uuid|guid|sku|ean|upc|gtin|isbn|barcode|order|invoice|tracking|serial|timestamp|time|ts|nonce|hash|sha|seq|sequence|offset|\
         size|width|length|count|amount|balance|total|page token|next token|continuation token|sync token|pagination token|cancellation token|\
         idempotency token|client request token|client token|forward token|backward token|progress token|delta token|skip token|resume token|cursor",
    ),
    (
        Role::Version,
        "version|ver|release|build|firmware|oid|section|chapter|clause|appendix|annex|specification|spec|revision|kernel",
    ),
    (Role::Signer, "jwt|jwt settings|jwt options|jwt config"),
    (Role::Filler, "number|no|num|nr|nbr|value|home|work|primary|secondary|formatted|raw"),
];

const STEMS: [(Stem, &str); 6] = [
    (Stem::Bank, "bank"),
    (Stem::Birth, "birth|born"),
    (Stem::Contact, "contact|emergency|emergency contact|next of kin|guardian"),
    (Stem::Insurance, "insurance"),
    (Stem::Postal, "postal"),
    (Stem::Tax, "tax"),
];

/// What systems add to the end of a key, and the words between a field and its owner.
const SUFFIXES: &str = "c|pc|x|y|v|dt|txt|str|keyword|optional|confirm|confirmation|repeat|again|old|new|current|plain|plaintext|\
    enc|encrypted|b64|base64|e164|yomi|kana|other|alt|alternate|personal|private|office|prod|production|staging|stage|dev|development|\
    test|qa|uat|local|live|clean|cleaned|normalized|normalised|lower|upper|of|of the|for|de|del|de la|de l|du|do|da|di|della|des|der|van|\
    en|ar|fr|es|pt|nl|ru|he|fa|hi|th|ja|zh|ko|latin|kanji|romaji|pinyin|parsed|utc|daytime|evening|right|orig|original|at birth|\
    norm|std|standardized|standardised|snapshot|tx|raw|ascii|folded|trimmed|sortable|legacy|prev|previous|ytd|mtd|usd|eur|gbp|chf|cad|aud";

/// What systems add to the beginning of a key.
const PREFIXES: &str = "u|x|c|m|cf|tb|txt|str|fld|col|attr|input|field|custom|custrecord|custentity|custbody";

/// The persons who may follow their field without a word between.
const FOLLOWING_PERSONS: &str =
    "customer|client|patient|employee|applicant|spouse|mother|father|billing|shipping|mailing|delivery";

/// Fields that have no other meaning, and the parts of keys such as `customer_name` and `card_number`. `docs/guides/privacy.md` lists them.
const CERTAIN: &str = "first name|last name|middle name|given name|family name|surname|maiden name|legal name|full name|name on card|\
    name|customer|patient|employee|contact|passenger|guest|student|applicant|cardholder|beneficiary|dob|date of birth|birth date|birthday|\
    phone|telephone|number|ssn|social security|passport|national id|tax id|drivers license|driver license|driving licence|mrn|\
    medical record|iban|bank account|account number|postal code|postcode|zip code";

/// Keys that end like a field but mean something else.
const HARMLESS: &str = "mem addr|mem address|memory address|base addr|base address|start addr|start address|end addr|end address|\
    virtual address|load address|return addr|bind addr|bind address|listen addr|listen address|line no|line num|line number|\
    cells|alloc cell|new cell|font candidate|font family name|user agent|sns|cps|test pass|tests pass|first pass|second pass|last pass|render pass|compute pass|boarding pass|\
    high pass|low pass|band pass|proxy pass|fastcgi pass|uwsgi pass|grpc pass|by pass|magic cookie|syn cookie|existing secret|auth0|public key token|\
    time at address|years at address|months at address|time at current address|years at current address|enclaveapi|enum member|struct member|sheet candidate|release candidate|prüfnummer|abrufnummer|aufrufnummer";

/// Adds the words, and then the translations of all words and fields.
pub fn add_words(keys: &mut Keys) {
    for (role, words) in ROLES {
        list(words).for_each(|word| keys.field(word).role = role);
    }
    for (stem, words) in STEMS {
        list(words).for_each(|word| keys.field(word).stem = Some(stem));
    }
    list(THIRD_PARTIES).for_each(|word| keys.field(word).is_third_party = true);
    list(GROUPS).for_each(|word| keys.field(word).is_group = true);
    list(SUFFIXES).for_each(|word| keys.field(word).is_suffix = true);
    list(PREFIXES).for_each(|word| keys.field(word).is_prefix = true);
    list(FOLLOWING_PERSONS).for_each(|word| keys.field(word).may_follow = true);
    list(CERTAIN).for_each(|word| keys.field(word).is_certain = true);
    for word in list(HARMLESS) {
        keys.field(word);
    }
    let password = keys.field("password").clone();
    for word in list(LEADING_PASSWORDS) {
        list(OPENED).for_each(|opened| *keys.field(&format!("{word} {opened}")) = password.clone());
    }
    for (english, translations) in TRANSLATIONS {
        let field = keys.field(english).clone();
        for word in list(translations) {
            *keys.field(word) = field.clone();
            if let Some(remains) = damaged::remains(word) {
                *keys.field(&remains) = field.clone();
            }
        }
    }
}
