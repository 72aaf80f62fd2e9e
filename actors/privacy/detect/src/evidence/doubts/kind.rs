//! Why a value is in doubt, and which records settle that.

use aesp_data_types::{rule::Rule, unlisted::may_be_typed_in_lower_case};
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::Hit;
use aesp_values::{given_names, names, plausible};

use crate::evidence::{
    document_numbers::Needs,
    scope::{ADDRESS, NAMES_PERSON, OF_ACCOUNT, OF_PERSON, PAIR, PERSONAL, PERSONAL_KEY, THING},
    unlisted::Candidate,
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::evidence) enum Kind {
    /// Under a weak key: `Ada Byron`.
    FullName,
    /// Under a weak key: `Ada`.
    Name,
    /// Under a weak key: `ada`.
    Word,
    /// Under a weak key that its parent settles, and written as a login is: the `ada` of `user.name`.
    Login,
    /// Under a weak key: `Leeds`.
    Place,
    /// Under a weak key: the `X1234567` of `ID number`.
    Document(Needs),
    /// Under a weak key, and without its form: `Test User`.
    WeakOdd,
    /// Under a key that is settled, and without its form.
    Odd,
    /// Under a key that is certain, and without its form. It needs no column, and is sought elsewhere only if it is a long number.
    Unusual,
    /// A long number without a key. It takes the type of its column.
    Number,
    /// A month under a key such as `expiry`, or digits under `Sec Code`. It counts in a document that has a card.
    CardDetail,
    /// A name that the session has hidden, under a key without a type. `Brown` counts in a person's record, or among other such names.
    Remembered,
    /// A value that the session has hidden, under a weak key of its type. It counts unless its record is a thing's.
    RememberedField,
    /// A hidden postcode, town or secret under a key without a type. Amounts equal some by chance, so most of its column must be hidden too.
    Aliased,
    /// A value under a key without a type, which counts if its column has hidden values of its form.
    AmongHidden,
    /// A member's name. It counts as a title does, or in a person's record if a third of such names have a common given name.
    Key,
    /// A `title`. It counts if the address in its record spells it, or with a common given name in a person's record.
    Title,
    /// A word under `pass`, which counts in a login's record.
    Password,
    /// Base64, in a record that has to show this.
    Binary(u32),
    /// Capitalised words under a key without a type.
    Unlisted(Candidate),
    /// Words in lower case, or a name with a remark, under a key without a type. They count in a column of names.
    AmongNames,
    /// A `name` below a thing's key. In a person's record it is judged like [`Self::Unlisted`].
    BelowThing(Candidate),
}

impl Kind {
    pub(in crate::evidence) fn of_weak(hit: &Hit<'_>, value: &str, form: Form) -> Self {
        if hit.is_location() {
            Self::Place
        } else if plausible::full_name(value)
            || (form == Form::Data && given_names::is_lower_case_name(value))
        {
            Self::FullName
        } else if value.starts_with(char::is_lowercase) {
            Self::Word
        } else {
            Self::Name
        }
    }

    /// Returns the kind of a value that may be a name, although it lacks the form that its key asks for.
    pub(in crate::evidence) fn of_odd_name(rule: &Rule, key: &str, leaf: &Leaf<'_>) -> Option<Self> {
        let value = leaf.text;
        if leaf.form() == Form::Data && names::is_surname_under(key, value) {
            Some(if names::is_surely_name_under(key, value) { Self::Unusual } else { Self::Name })
        } else if rule.row.name != "PERSON" {
            None
        } else if names::is_numbered_under(key, value) {
            Some(Self::Name)
        } else if may_be_typed_in_lower_case(value, leaf.form()) {
            Some(if given_names::is_lower_case_name(value) { Self::FullName } else { Self::Word })
        } else {
            None
        }
    }

    pub(super) fn is_plausible(self) -> bool {
        matches!(
            self,
            Self::FullName
                | Self::Name
                | Self::Word
                | Self::Login
                | Self::Place
                | Self::Document(_)
                | Self::Password
        )
    }

    /// Returns whether it is so unlikely to be a finding that it leaves the shape of its record alone.
    pub(super) fn is_remote(self) -> bool {
        self.is_remembered()
            || matches!(self, Self::Key | Self::Title | Self::BelowThing(_) | Self::AmongNames)
            || matches!(self, Self::Unlisted(Candidate { is_asked_for: false, is_confirmed: false, .. }))
    }

    pub(super) fn is_remembered(self) -> bool {
        matches!(self, Self::Remembered | Self::RememberedField | Self::Aliased)
    }

    pub(super) fn is_weak(self) -> bool {
        self.is_plausible() || self == Self::WeakOdd
    }

    /// Returns whether a record that shows this is about the value's person.
    pub(super) fn counts_in(self, shows: u32) -> bool {
        let has = |any: u32| shows & any != 0;
        match self {
            Self::FullName | Self::Unlisted(_) | Self::Remembered | Self::Aliased => {
                has(PERSONAL | NAMES_PERSON)
            }
            Self::RememberedField => has(PERSONAL | NAMES_PERSON) || !has(THING | PAIR),
            Self::Place => has(PERSONAL | NAMES_PERSON | ADDRESS),
            // The `name` beside a `value` is a setting's, and that beside a `version` a package's.
            Self::Name | Self::WeakOdd => has(PERSONAL) && !has(PAIR),
            Self::Word => has(PERSONAL) && !has(PAIR | THING),
            Self::Login => !is_account(shows),
            Self::Document(needs) => needs.is_met(shows),
            Self::Password => has(OF_ACCOUNT | PERSONAL),
            Self::Binary(needed) => has(needed),
            Self::BelowThing(_)
            | Self::AmongNames
            | Self::Odd
            | Self::Unusual
            | Self::Number
            | Self::CardDetail
            | Self::AmongHidden
            | Self::Key
            | Self::Title => false,
        }
    }
}

/// Returns whether a record that shows this is a login's, with nothing of a person.
pub(super) fn is_account(shows: u32) -> bool {
    shows & (OF_ACCOUNT | PERSONAL | PERSONAL_KEY | OF_PERSON | ADDRESS) == OF_ACCOUNT
}
