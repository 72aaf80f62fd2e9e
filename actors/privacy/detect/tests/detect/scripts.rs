//! Names stay hidden as other scripts and languages write them.

use crate::{details::after, marked::check_texts};

#[test]
fn a_surname_stays_hidden_before_an_honorific() {
    check_texts(&[
        "氏名,メール,備考\n«PERSON 山田 太郎»,«EMAIL_ADDRESS y@example.org»,«PERSON 山田»様に連絡\n",
    ]);
    let later = after("氏名,メール\n山田 太郎,y@example.org\n李 娜,l@example.org\n");
    assert_eq!(later("明日山田さんに電話。お客様の仕様です。"), "明日[PERSON]さんに電話。お客様の仕様です。");
    assert_eq!(
        later("请给李娜打电话。李女士说好。李子很甜。"),
        "请给[PERSON]打电话。[PERSON]女士说好。李子很甜。"
    );
}

#[test]
fn a_word_of_a_full_name_stays_hidden() {
    let later = after(
        "full_name,email\nليلى الحداد,a@example.org\nיעל רוזנברג,b@example.org\nप्रिया शर्मा,c@example.org\n",
    );
    assert_eq!(later("call الحداد today"), "call [PERSON] today");
    assert_eq!(later("call רוזנברג today"), "call [PERSON] today");
    assert_eq!(later("call शर्मा today"), "call [PERSON] today");
}

#[test]
fn a_surname_stays_hidden_in_its_other_cases() {
    let later =
        after("last_name,plan\nКовалёва,gold\nWiśniewski,gold\nNowak,gold\nVirtanen,gold\nNováková,gold\n");
    for form in ["Ковалёвой", "Ковалевой", "Wiśniewskiego", "Nowakiem", "Virtaselle", "Novákovou"]
    {
        assert_eq!(later(&format!("call {form} today")), "call [PERSON] today", "{form}");
    }
    assert_eq!(later("call Nowakowski today"), "call Nowakowski today");
}

#[test]
fn the_commonest_keys_of_further_european_languages_are_known() {
    check_texts(&[
        "Ime;Prezime;Datum rođenja\n«PERSON Vesna»;«PERSON Horvat»;«DATE_OF_BIRTH 14.03.1981»\n",
        "Eesnimi;Perekonnanimi;Sünniaeg;Parool\n«PERSON Kadri»;«PERSON Tamm»;«DATE_OF_BIRTH 14.03.1981»;«PASSWORD Bluetiger7»\n",
        "Vardas;Pavardė;Gimimo data\n«PERSON Rūta»;«PERSON Kazlauskienė»;«DATE_OF_BIRTH 1981-03-14»\n",
    ]);
}

#[test]
fn a_password_is_found_in_a_line_that_a_diff_removes() {
    check_texts(&[
        "@@ -1 +1 @@\n-echo \"«PASSWORD Plum9tree»\" | docker login -u ci --password-stdin\n+echo \"$PW\" | docker login -u ci --password-stdin\n",
    ]);
}
