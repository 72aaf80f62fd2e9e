//! Confirms that capitalised words are a person's name: by a common given name, or by a mail address that spells them.

use std::sync::LazyLock;

use ahash::AHashSet;
use unicode_normalization::UnicodeNormalization;

use crate::patterns::list;

/// The limit of RFC 5321 §4.5.3.1.3.
const MAX_ADDRESS_BYTES: usize = 256;
/// A shorter word is in an address by chance.
const MIN_LETTERS: usize = 3;
/// Frequent given names of many languages, without those that are also words or well-known places.
const GIVEN_NAMES: &str = "aaron|abdul|adam|adrian|agnieszka|ahmad|ahmed|aisha|alan|albert|alberto|alejandro|alessandro|alex|alexander|\
    alexandra|ali|alice|alicia|alison|amanda|amelia|amir|amit|amy|ana|andrea|andreas|andrew|andrzej|angela|anil|anita|anja|ann|anna|anne|\
    anthony|antonio|arjun|arthur|ashley|barbara|ben|benjamin|beth|betty|brandon|brenda|brian|bruno|camille|carl|carla|carlos|carmen|carol|\
    caroline|catherine|charles|chiara|chloe|chris|christina|christine|christopher|claire|clara|claudia|craig|cynthia|daniel|daniela|david|\
    deborah|deepak|denise|dennis|diana|diane|diego|dmitri|donald|donna|dorothy|douglas|edward|elena|elizabeth|ella|ellen|emily|emma|eric|\
    erik|erin|ethan|eva|fatima|felix|fernando|fiona|francesca|francesco|francisco|francois|gabriel|gary|george|giovanni|giulia|giuseppe|\
    greg|gregory|hannah|hans|harry|hassan|heather|helen|henry|hiroshi|hugo|ian|ibrahim|ida|igor|ines|ingrid|irina|isabel|isabella|ivan|\
    jack|jacob|james|jane|janet|jason|javier|jean|jeff|jeffrey|jennifer|jeremy|jessica|jim|joan|joanna|joao|joe|johan|johanna|john|jonas|\
    jonathan|jorge|jose|joseph|joshua|juan|judith|julia|julie|jurgen|justin|karen|karin|karl|katarzyna|kate|katherine|kathleen|keith|kelly|\
    kenji|kenneth|kevin|kimberly|klaus|kyle|larry|lars|laura|lauren|lea|lena|leo|leon|liam|linda|lisa|louis|louise|luca|lucas|lucia|lucy|\
    luis|lukas|luke|manuel|mara|marc|marco|marcus|margaret|maria|marie|mario|marta|martha|martin|mary|matteo|matthew|maya|megan|mehmet|mei|\
    melissa|mia|michael|michelle|miguel|mike|mohamed|mohammed|monica|monika|muhammad|nadia|nancy|natalia|natalie|nathan|neil|nicholas|\
    nicolas|nicole|nina|noah|nora|olga|oliver|olivia|omar|oscar|pablo|pamela|paolo|patricia|patrick|paul|paula|pedro|peter|petra|philip|\
    pierre|pieter|piotr|priya|rachel|rafael|rahul|raj|raymond|rebecca|ricardo|richard|robert|roberto|roger|ronald|ruth|ryan|sabine|sam|\
    samantha|samuel|sandra|sanjay|sara|sarah|scott|sean|sebastian|sergei|sergio|sharon|silvia|simon|sofia|sophia|sophie|stefan|stephanie|\
    stephen|steve|steven|susan|sven|tanya|teresa|thomas|tim|timothy|tobias|tom|tomasz|tony|tyler|ursula|valentina|vanessa|victor|vincent|\
    vladimir|walter|wei|william|wolfgang|yuki|yusuf|zoe";

static GIVEN: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(GIVEN_NAMES).collect());

/// Returns whether a name has a common given name among its first two words, or after its comma.
pub fn has_given_name(value: &str) -> bool {
    let given = value.split_once(", ").map_or(value, |(_, given)| given);
    given.split([' ', '-']).take(2).any(|word| GIVEN.contains(letters(word).as_str()))
}

/// Returns whether a mail address has a name's last word after its first initial. A company's name is in the domain too.
pub fn spells(address: &str, name: &str) -> bool {
    if address.len() > MAX_ADDRESS_BYTES {
        return false;
    }
    let Some((local, domain)) = address.split_once('@') else { return false };
    let Some((first, last)) = name.rsplit_once(' ') else { return false };
    let last = letters(last);
    let local = letters(local);
    let has_initial = |before: &str| !before.is_empty() && letters(first).starts_with(&before[..1]);
    last.len() >= MIN_LETTERS
        && local.strip_suffix(&last).is_some_and(has_initial)
        && !letters(domain).contains(&last)
}

/// Returns a text's Latin letters, in lower case and without accents.
pub fn letters(text: &str) -> String {
    text.nfd().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_lowercase()).collect()
}
