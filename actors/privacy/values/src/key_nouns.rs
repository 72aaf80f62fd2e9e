//! The nouns of keys that name no type, but say whether a capitalised value is a person's name.

use std::sync::LazyLock;

use ahash::AHashSet;

use crate::{
    everyday::{self, Words},
    key_words::words,
    patterns::list,
};

/// Words that stand for a person. A value of a firm's form still doesn't count.
const PERSONS_ROLES: &str = "policyholder|accountholder|leaseholder|keyholder|homeowner|child|landlord|donor|dependent|dependant|witness|\
    claimant|volunteer|pupil|carer|caregiver|nominee|heir|referee|signatory|cosigner|occupant|interviewer|interviewee|instructor|tutor|coach|\
    mentor|therapist|dentist|surgeon|attorney|lawyer|solicitor|technician|speaker|athlete|bride|groom|husband|wife|sibling|relative|victim|\
    voter|taxpayer|son|daughter|brother|sister|grandparent|grandmother|grandfather|nanny|childminder|midwife|housemate|roommate|lodger|\
    mitglied|teilnehmer|mieter|spender|adhérent|socio";
/// The parties of contracts and cases, which may be firms.
const PARTIES: &str =
    "shareholder|tenant|subtenant|renter|plaintiff|defendant|trustee|lessee|lessor|occupier|executor";
/// Words that programs and other things have too.
const OTHER_ROLES: &str = "who|client|parent|driver|caller|player|relation|gp";
/// Besides those that the detector's table of keys has.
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
    description|summary|message|comment|note|reason|brand|trading|trade|street|road|card|calendar|connection|integration|skill|award|month|\
    variant|discount|lineitem|voucher|collection|bundle|size|flavor|flavour|material|ingredient|recipe|dish|menu|benefit|deduction|holiday";

/// What forms, payslips and cover sheets ask for, besides things.
const LABEL_WORDS: &str = "id|no|number|ref|reference|code|date|time|week|year|period|start|end|from|to|due|hours|days|overtime|rate|pay|\
    gross|net|tax|bonus|balance|amount|total|quantity|seats|ward|bed|grade|score|result|shift|centre|center|notes|comments|remarks|approved|\
    datum|zeitraum|monat|jahr|stunden|betrag|summe|station|diagnose|période|mois|heures|montant|fecha|horas|importe";

/// Returns whether a form is likely to have these words for a label.
pub fn is_usual_label(label: &str) -> bool {
    static LABELS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(LABEL_WORDS).collect());
    let Some(last) = words(label).last().map(str::to_lowercase) else { return false };
    LABELS.contains(last.as_str()) || is_thing(&last) || everyday::is_stand_in(&last)
}

/// Returns whether a noun in lower case mostly stands for a person.
pub fn is_role(noun: &str) -> bool {
    static ROLES: LazyLock<AHashSet<&str>> =
        LazyLock::new(|| [PERSONS_ROLES, PARTIES, OTHER_ROLES].into_iter().flat_map(list).collect());
    ROLES.contains(noun)
}

/// Returns whether a noun in any letter case hardly stands for anything else.
pub fn is_persons_role(noun: &str) -> bool {
    static ROLES: LazyLock<Words> = LazyLock::new(|| Words::of(list(PERSONS_ROLES)));
    ROLES.has(noun)
}

/// Returns whether a noun in any letter case stands for people, or for a party that may be a firm.
pub fn is_party(noun: &str) -> bool {
    static ROLES: LazyLock<Words> = LazyLock::new(|| Words::of(list(PERSONS_ROLES).chain(list(PARTIES))));
    ROLES.has(noun) || noun.strip_suffix('s').is_some_and(|singular| ROLES.has(singular))
}

/// Returns whether it stands for a thing or a place.
pub fn is_thing(noun: &str) -> bool {
    static THINGS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(THING_WORDS).collect());
    THINGS.contains(noun)
}
