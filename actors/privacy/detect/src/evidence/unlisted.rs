//! Finds the names of people under keys that no table lists: `Witness Name`, `Policyholder`.
//!
//! Products and places are capitalised too. So besides an identifier in its record, a value needs a key that asks for a name, a common given
//! name, or a mail address that spells it. Without an identifier, most of its column needs common given names.

use std::sync::LazyLock;

use aesp_values::{given_names::has_given_name, key_words::next_word, places, plausible};
use ahash::AHashSet;

use crate::{
    keys::{Keys, MAX_KEY_BYTES, Role},
    rule::{is_among, list},
};

pub(super) const CONFIDENCE: f32 = 0.85;
const MAX_BYTES: usize = 64;
const MAX_WORDS: usize = 5;
/// So many common given names show a column of people without any identifier.
const MIN_COMMON_NAMES: usize = 2;
/// Words of a key that don't say whose name it is.
const FILLERS: [&str; 8] = ["name", "names", "s", "full", "display", "printed", "text", "value"];
/// Words that mostly stand for a person. A value of a firm's form still doesn't count.
const ROLE_WORDS: &str = "who|client|policyholder|accountholder|shareholder|leaseholder|keyholder|homeowner|parent|child|tenant|landlord|donor|\
    dependent|dependant|witness|claimant|plaintiff|defendant|volunteer|pupil|carer|caregiver|nominee|trustee|heir|referee|signatory|\
    cosigner|lessee|occupant|interviewer|interviewee|instructor|tutor|coach|mentor|therapist|dentist|surgeon|attorney|lawyer|solicitor|\
    technician|driver|caller|speaker|player|athlete|bride|groom|husband|wife|sibling|relative|victim|voter|taxpayer";
/// Forms ask only for the given names of these.
const RELATIVES: [&str; 7] = ["child", "pupil", "dependent", "dependant", "husband", "wife", "sibling"];
/// Besides the words of [`Role::Thing`].
const THING_WORDS: &str = "host|server|machine|computer|device|node|cluster|domain|network|database|db|schema|index|bucket|queue|topic|\
    folder|directory|dir|path|document|doc|attachment|image|sheet|page|form|template|report|dashboard|view|field|key|tag|type|class|kind|\
    category|method|function|module|component|library|program|programme|process|step|stage|phase|task|job|workflow|pipeline|action|\
    activity|operation|rule|policy|role|permission|status|state|level|tier|priority|test|case|suite|scenario|feature|option|setting|\
    metric|model|make|theme|font|color|colour|style|language|locale|currency|timezone|zone|region|country|county|province|district|\
    territory|area|city|town|place|location|site|venue|building|room|floor|facility|property|office|branch|warehouse|station|airport|\
    port|destination|origin|route|school|college|university|institution|hospital|clinic|pharmacy|practice|course|subject|degree|major|\
    exam|title|position|occupation|profession|designation|division|dept|unit|employer|firm|agency|supplier|manufacturer|carrier|courier|\
    insurer|provider|issuer|publisher|airline|account|workspace|board|sprint|milestone|deal|opportunity|offer|promotion|coupon|segment|\
    subscription|membership|contract|fund|charity|club|league|game|book|album|song|track|movie|film|show|series|session|meeting|\
    conference|survey|goods|article|asset|vehicle|car|vessel|pet|dog|cat|breed|species|drug|medication|medicine|diagnosis|procedure|\
    treatment|browser|os|platform|system|software|agent|bot|source|medium|environment|resource|instance|container|object|entity|\
    description|summary|message|comment|note|reason|brand|trading|trade|street|road|card|calendar|connection|integration|skill|award|month";
/// Those of them that may stand for a person, if the values show it.
const AMBIGUOUS_WORDS: [&str; 5] = ["agent", "provider", "account", "supplier", "courier"];

static ROLES: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(ROLE_WORDS).collect());
static THINGS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(THING_WORDS).collect());

/// What speaks for a value being a person's name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Candidate {
    /// Whether its key is `… name` or a role.
    pub(super) is_asked_for: bool,
    /// Whether it has a common given name, or its record's address spells it.
    pub(super) is_confirmed: bool,
    /// Whether it has no word of a business or a place.
    pub(super) is_alike: bool,
}

/// Rules out most values at their first bytes.
#[inline]
pub(super) fn may_be_name(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && value.starts_with(char::is_uppercase)
        && !value.bytes().any(|byte| byte.is_ascii_digit() || byte == b'_')
}

/// Returns whether a single word may be a candidate under a key.
pub(super) fn says_name(key: &str) -> bool {
    has_word(key, "name")
}

#[inline]
pub(super) fn has_word(key: &str, word: &str) -> bool {
    key.as_bytes().windows(word.len()).any(|part| part.eq_ignore_ascii_case(word.as_bytes()))
}

/// Returns whether a value shows that a key such as `first` is short for a first name, and not a page or a station.
pub(super) fn is_first_name(key: &str, value: &str) -> bool {
    is_among(&["first", "given"], key) && may_be_name(value) && has_given_name(value)
}

impl Candidate {
    /// Returns nothing if the value hasn't a name's form, or the key names a thing.
    pub(super) fn of(keys: &Keys, key: &str, value: &str) -> Option<Self> {
        let is_full = value.contains(' ');
        let says_name = says_name(key);
        if key.len() > MAX_KEY_BYTES || !(is_full || says_name) || plausible::leading_name(value) != value {
            return None;
        }
        let word = telling_word(key)?;
        let singular = word.strip_suffix('s').unwrap_or(&word);
        let is_thing = THINGS.contains(word.as_str())
            || THINGS.contains(singular)
            || keys.read(word.as_bytes()).role == Role::Thing;
        let may_be_person = !is_thing || (is_full && AMBIGUOUS_WORDS.contains(&singular));
        if !may_be_person || !plausible::name(value) || value.split(' ').count() > MAX_WORDS {
            return None;
        }
        let is_role = ROLES.contains(word.as_str()) || ROLES.contains(singular);
        Some(Self {
            is_asked_for: (is_full || RELATIVES.contains(&singular)) && !is_thing && (says_name || is_role),
            is_confirmed: has_given_name(value),
            is_alike: !places::names_place(value),
        })
    }
}

pub(super) fn is_about_thing(key: &str) -> bool {
    key.len() > MAX_KEY_BYTES || telling_word(key).is_some_and(|word| THINGS.contains(word.as_str()))
}

/// Returns the word of a key that says what it is about, in lower case: the `witness` of `Witness's Full Name` and `Name of witness`.
fn telling_word(key: &str) -> Option<String> {
    let words = std::iter::successors(next_word(key), |(_, rest)| next_word(rest)).map(|(word, _)| word);
    let word = words.filter(|word| !is_among(&FILLERS, word)).last()?.to_lowercase();
    Some(word.strip_suffix("name").unwrap_or(&word).to_owned())
}

/// What the candidates of one column have shown.
#[derive(Default)]
pub(super) struct Tally {
    cells: usize,
    /// The cells in a person's record.
    personal: usize,
    confirmed: usize,
    alike: usize,
}

impl Tally {
    pub(super) fn count(&mut self, candidate: Candidate, is_personal: bool) {
        self.cells += 1;
        self.personal += usize::from(is_personal);
        self.confirmed += usize::from(candidate.is_confirmed && candidate.is_alike);
        self.alike += usize::from(candidate.is_alike);
    }

    pub(super) fn takes(&self, candidate: Candidate, is_personal: bool) -> bool {
        let is_of_people =
            3 * self.confirmed >= self.cells || (candidate.is_asked_for && 3 * self.alike >= 2 * self.cells);
        let is_of_common_names = self.confirmed >= MIN_COMMON_NAMES && 3 * self.confirmed >= 2 * self.cells;
        candidate.is_alike
            && (is_personal || 2 * self.personal >= self.cells || is_of_common_names)
            && (candidate.is_confirmed || is_of_people)
    }
}
