//! The members that say whether a record without an identifier is a person's: `salary` does, and `cpu` says that it isn't.

pub mod bits;

use std::sync::LazyLock;

use crate::{
    keys::trie::{Trie, is_separator},
    rule::{is_among, list},
};

use self::bits::{
    COUNTED, HOLDS_NAMES, HOLDS_PLACES, IN_DEPARTMENT, IN_SHOP, OF_ACCOUNT, OF_OBJECT, OF_PERSON, OF_PLACE,
    OF_SALE, REFERS_TO_PERSON,
};

/// These count at the end of any name: `annual_salary`.
const PERSONAL_ENDINGS: &str = "salary|job title|hire date|hired at|hired on|date of hire|date hired|gender|employee id|employee no|\
    employee number|emp id|emp no|staff id|staff number|student id|marital status|nationality|occupation|hourly rate|hourly wage|\
    patient id|patient no|patient number|diagnosis|blood type|member no|member number|membership no|membership number|mitgliedsnummer|\
    last login|last login at|password hash|loyalty points|sick days|allergies|\
    gross pay|net pay|gehalt|personalnummer|eintrittsdatum|geschlecht|familienstand|salaire|salario|salário|sueldo|stipendio|salaris";
/// These count as whole names: a `max_age` is a cache's.
const PERSONAL_NAMES: &str =
    "age|sex|wage|hired|profession|alter|beruf|âge|sexe|edad|sexo|idade|età|leeftijd";
const WEAK_NAMES: &str =
    "login|username|department|dept|department name|abteilung|département|departamento|afdeling";
const OBJECT_NAMES: &str = "host|hostname|ip|ip address|cpu|cpus|cores|memory|ram|disk|os|uptime|port|replicas|namespace|ready|cluster|\
    serial|serial number|asset tag|manufacturer|supplier|aisle|product id|item id|material|budget|headcount|species|breed|vintage";
/// Those of a kubeconfig's users, of cloud-init's and of Ansible's.
const ACCOUNT_NAMES: &str =
    "user|shell|sudo|ssh authorized keys|lock passwd|groups|append|createhome|create home|generate ssh key";
const PLACE_NAMES: &str = "opening hours|open hours|business hours|opens|closes|stars|rating|reviews|review count|cuisine|amenities|rooms|\
    seats|capacity|population|industry|employees|founded|place id|store id|store number|store no|shop id|branch id|branch code|hotel id|\
    restaurant id|office id|site id|warehouse id|venue id|business id|school id";
/// Those of an order, an invoice or a software licence.
const SALE_NAMES: &str = "product|product name|software|edition|plan|subscription|license key|licence key|activations|vendor|order|order id|\
    order no|order number|order date|purchase date|invoice|invoice no|invoice number|total|amount";
const PLACE_CONTAINERS: &str = "office|offices|branch|branches|site|sites|venue|venues|warehouse|warehouses|place|places|locations|school|\
    schools|hospital|hospitals|clinic|clinics|station|stations|buildings|facilities|outlets|suppliers|hosts|servers|cities";
const NAME_CONTAINERS: &str = "previous names|former names|prior names|other names|alternate names|alternative names|aliases|also known as|\
    children|kids|dependents|dependants|siblings|parents|relatives|grandchildren";
/// Whom a record is about that has their id.
const SUBJECTS: [&str; 8] =
    ["customer", "client", "patient", "contact", "lead", "candidate", "applicant", "student"];
/// Beside the bits that a word shows.
const IS_ENDING: u32 = 1;

static TRIE: LazyLock<Trie> = LazyLock::new(|| {
    let mut trie = Trie::default();
    for (bits, names) in [
        (OF_PERSON | IS_ENDING, PERSONAL_ENDINGS),
        (OF_PERSON, PERSONAL_NAMES),
        (IN_DEPARTMENT, WEAK_NAMES),
        (OF_OBJECT, OBJECT_NAMES),
        (OF_ACCOUNT, ACCOUNT_NAMES),
        (OF_PLACE, PLACE_NAMES),
        (OF_SALE, SALE_NAMES),
        (HOLDS_PLACES, PLACE_CONTAINERS),
        (HOLDS_NAMES, NAME_CONTAINERS),
    ] {
        let bits = u16::try_from(bits).expect("the bits that names show are the low ones");
        list(names).for_each(|name| *trie.entry(name.as_bytes()) = bits);
    }
    trie
});

/// Returns what a member's name shows about its record.
#[must_use]
pub fn shown_by(name: &str) -> u32 {
    // `Salary (EUR)`
    let noted = name.strip_suffix(')').and_then(|rest| rest.rsplit_once('('));
    let name = noted.map_or(name, |(name, _)| name);
    let refers = if refers_to_person(name) { REFERS_TO_PERSON } else { 0 };
    let name = name.as_bytes();
    // Beside these, `mobile` and `phone` are kinds of devices.
    let mut shows = if [&b"desktop"[..], b"tablet"].iter().any(|device| name.eq_ignore_ascii_case(device)) {
        COUNTED
    } else {
        0
    };
    TRIE.endings(name, |bits, start| {
        let bits = u32::try_from(bits).unwrap_or_default();
        if bits & IS_ENDING != 0 || name[..start].iter().rev().all(|byte| is_separator(*byte)) {
            shows = bits & !IS_ENDING;
        }
    });
    shows | refers
}

fn refers_to_person(name: &str) -> bool {
    let owner = ["id", "Id", "ID"].iter().find_map(|id| name.strip_suffix(id));
    owner.is_some_and(|owner| is_among(&SUBJECTS, owner.trim_end_matches(['_', '-', ' '])))
}

/// Returns whether what a record shows describes a person.
#[must_use]
#[inline]
pub fn describes_person(shows: u32) -> bool {
    shows & OF_OBJECT == 0 && (shows & OF_PERSON != 0 || shows & (IN_DEPARTMENT | IN_SHOP) == IN_DEPARTMENT)
}
