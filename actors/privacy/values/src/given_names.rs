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
const GIVEN_NAMES: &str = "aaron|abdul|abdullah|abena|abigail|adam|adebayo|aditi|aditya|adrian|agnieszka|ahmad|ahmed|aidan|aiden|aiko|\
    aisha|akira|akosua|alan|albert|alberto|alejandra|alejandro|aleksandr|aleksandra|alessandra|alessandro|alex|alexander|alexandra|\
    alexei|ali|alice|alicia|alison|amanda|amara|amelia|amina|amir|amit|amy|ana|anand|ananya|anastasia|andre|andrea|andreas|andrei|\
    andres|andrew|andrzej|aneta|angela|angelika|anil|anita|anja|anjali|anke|ann|anna|anne|annika|anthony|antoine|antonio|aoife|arif|\
    arjun|arnaud|arthur|ashley|ashok|astrid|aurelie|ayesha|aylin|ayse|barbara|barry|beata|beatriz|ben|benjamin|bernard|bernd|beth|\
    betty|bilal|birgit|bjorn|bradley|brandon|brenda|brian|brigitte|bronwyn|bruno|bryan|burak|caitlin|callum|camille|carl|carla|carlos|\
    carmen|carol|caroline|carolyn|catherine|cecilia|celine|cesar|charles|cheryl|chiara|chidi|chinedu|chioma|chloe|chris|christina|\
    christine|christopher|ciara|ciaran|claire|clara|claudia|colin|connor|conor|craig|cristian|cristina|cynthia|dagmar|damian|daniel|\
    daniela|danielle|dariusz|darren|david|davide|deborah|debra|declan|deepak|denise|dennis|derek|diana|diane|diego|dieter|dimitri|\
    dimitrios|dirk|divya|dmitri|dominic|dominik|dominique|donald|donna|dorota|dorothy|douglas|dylan|eduardo|edward|eilidh|ekaterina|\
    elaine|eleanor|elena|eleni|elif|elisa|elisabeth|eliza|elizabeth|elke|ella|ellen|emeka|emilia|emilie|emily|emma|emmanuel|emre|\
    enrique|eoin|eric|erik|erin|esther|ethan|eva|evelyn|ewa|fabian|fabio|farah|farid|fatima|fatma|federica|federico|felipe|felix|\
    fernanda|fernando|fiona|florian|francesca|francesco|francisco|francois|frederic|freya|gabriel|gabriela|gabriele|gareth|gary|gaurav|\
    gemma|geoffrey|george|georgios|gerald|gerhard|gillian|giorgio|giovanni|giulia|giuseppe|gloria|goran|gordon|graham|greg|gregory|\
    grzegorz|guillaume|guillermo|gustavo|habib|hamza|hanna|hannah|hans|harry|haruka|hassan|heather|heike|heinz|helen|helga|henrik|\
    henry|hiroko|hiroshi|holger|hugo|hussein|ian|ibrahim|ida|ifeoma|igor|imogen|imran|ines|ingrid|ioana|irene|irina|isabel|isabella|\
    isla|ismail|ivan|iwona|jacek|jack|jacob|jacqueline|jakub|jamal|james|jamie|jane|janet|janice|jason|javier|jean|jeff|jeffrey|\
    jennifer|jens|jeremy|jesse|jessica|jiho|jill|jim|joachim|joan|joanna|joanne|joao|joe|joel|johan|johanna|johannes|john|jonas|\
    jonathan|jordi|jorge|jose|josef|joseph|joshua|joyce|juan|judith|julia|julian|juliana|julie|julien|julio|jurgen|justin|jyoti|kamal|\
    kamil|karen|karim|karin|karl|karolina|katarina|katarzyna|kate|katharina|katherine|kathleen|kathryn|katie|katja|katrin|kavita|kayla|\
    keiko|keith|kelly|kemal|kenji|kenneth|kerstin|kevin|khaled|khalid|kieran|kimberly|kiran|kirsten|kirsty|klaus|kofi|kristin|kristina|\
    krzysztof|kwabena|kwame|kyle|lakshmi|larry|lars|latoya|laura|lauren|laurent|layla|lea|leah|leila|lena|leo|leon|leonardo|leslie|\
    liam|linda|lindsay|lisa|lorenzo|lorraine|louis|louise|luca|lucas|lucia|luciana|lucy|luigi|luis|luisa|lukas|lukasz|luke|lydia|lynn|\
    maciej|madeleine|magdalena|mahmoud|malcolm|malgorzata|mamadou|manoj|manuel|mara|marc|marcel|marcin|marco|marcos|marcus|marek|\
    margaret|maria|mariam|mariana|marie|mario|marion|markus|marta|martha|martin|martina|mary|maryam|massimo|mateo|mateusz|mathieu|\
    matteo|matthew|matthias|maureen|maurice|maxime|maya|meera|megan|mehmet|mei|melanie|melissa|mia|michael|michal|michele|michelle|\
    miguel|mike|mikhail|minh|miriam|mohamed|mohammad|mohammed|mohsen|monica|monika|moritz|muhammad|murat|mustafa|nadia|nancy|naomi|\
    nasser|natalia|natalie|nathalie|nathan|neha|neil|ngozi|niamh|nicholas|nicolas|nicole|nigel|nikhil|nikita|nikola|nikolai|nikos|nils|\
    nina|nkechi|noah|nora|nuno|oisin|oksana|oleg|oleksandr|olena|olga|oliver|olivia|olivier|oluwaseun|omar|orla|oscar|owen|pablo|\
    padraig|pamela|paolo|pascal|patricia|patrick|patrizia|paul|paula|pauline|pavel|pawel|pedro|peter|petra|philip|philippe|phillip|\
    pierre|pieter|piotr|pooja|pradeep|prakash|pranav|priya|rachel|rafael|rahul|raj|rajesh|rakesh|ramesh|ramon|rashid|raul|ravi|raymond|\
    rebecca|reza|rhiannon|rhys|ricardo|richard|rita|robert|roberto|rodrigo|roger|rohan|roisin|rolf|ronald|rui|russell|ruth|ryan|sabine|\
    salma|sam|samantha|samir|samira|samuel|sandeep|sandra|sanjay|santosh|saoirse|sara|sarah|satoshi|scott|seamus|sean|sebastian|selin|\
    sergei|sergio|sharon|shaun|sheila|shirley|shreya|silvia|simon|simona|simone|sinead|siobhan|sipho|sneha|sofia|sophia|sophie|soren|\
    stacey|stefan|stefania|stefano|stephanie|stephen|steve|steven|stuart|sunil|sunita|suresh|susan|susana|susanne|suzanne|sven|\
    svetlana|sylvia|sylvie|takashi|takumi|tamara|tamsin|tanya|tariq|tatiana|teresa|thabo|thandiwe|theresa|thiago|thierry|thomas|tim|\
    timothy|tobias|todd|tom|tomasz|tony|tracy|travis|trevor|tunde|tyler|ulrich|ulrike|ursula|uwe|valentina|valerie|vanessa|veronica|\
    veronika|victor|vijay|vikram|viktor|vincent|vinod|vladimir|walter|wei|wendy|werner|willem|william|wojciech|wolfgang|xavier|\
    xiaoming|yasmin|yolanda|yuki|yuko|yuri|yusuf|yvonne|zachary|zainab|zeynep|zoe|zoltan|zsofia";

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
