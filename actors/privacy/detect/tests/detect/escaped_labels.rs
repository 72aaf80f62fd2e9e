//! Labels whose letters are written as escapes.

use crate::marked::check_texts;

#[test]
fn a_label_is_known_through_its_escapes() {
    check_texts(&[
        "Stra=C3=9Fe: «LOCATION Lindenweg 5»\nVorname: «PERSON Anna»\n",
        "Stra&szlig;e: «LOCATION Lindenweg 5»\n",
        "Pr=C3=A9nom: «PERSON Maelle»",
        "Pr&#233;nom: «PERSON Maelle»\n",
        "Pr&eacute;nom&nbsp;: «PERSON Maelle»\n",
        "<p>Pr&eacute;nom: «PERSON Maelle»</p>",
        "=D0=A4=D0=B0=D0=BC=D0=B8=D0=BB=D0=B8=D1=8F: «PERSON Petrova»\n",
        "Pr&eacute;nom,Total\n«PERSON Maelle»,1\n",
    ]);
}

#[test]
fn other_signs_still_end_a_key() {
    check_texts(&[
        "password=«PASSWORD C3x9fjq7z»",
        "a=1&amp;last_name=«PERSON Trew»",
        "id=A9;last_name=«PERSON Trew»",
    ]);
}
