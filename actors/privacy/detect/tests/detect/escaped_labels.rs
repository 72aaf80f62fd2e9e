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

#[test]
fn a_labelled_value_goes_on_through_its_escapes() {
    check_texts(&[
        "<p>Last name: «PERSON O&#39;Dwyer»</p>",
        "<p>Full name: «PERSON J&uuml;rgen M&uuml;ller»</p>",
        "<p>Full name: «PERSON Tegan&nbsp;Polglase»</p>",
        "<p>Address: «LOCATION Hauptstra&szlig;e 5, 10115 Berlin»</p>",
        "<p>Last name: «PERSON Smith&ndash;Jones»</p><p>Full name: «PERSON Ann &amp; Bob Trew»</p>",
        "Address: «LOCATION 5 Tom &amp; Jerry Lane, Leeds LS1 4AP»\nPassword: «PASSWORD Xk7&amp;mQ2vLp9»\n",
        "<p>Last&nbsp;name:&nbsp;«PERSON Polglase»<br>Password:&nbsp;«PASSWORD Xk7mQ2vLp9»</p>",
        "Full name: «PERSON Jos=C3=A9 Garc=C3=ADa»\nAddress: «LOCATION Hauptstra=C3=9Fe 5»\n",
        "Content-Transfer-Encoding: quoted-printable\n\nFull name: «PERSON Tegan Pol=\nglase»\nPassword: «PASSWORD Xk7mQ=\n2vLp9»\n",
    ]);
}

#[test]
fn no_break_spaces_align_a_table() {
    let table = "ID  LAST NAME  TOTAL\n1   «PERSON_Polglase»   12\n2   «PERSON_Oldenkamp»  14\n";
    check_texts(&[&table.replace(' ', "\u{a0}").replace('_', " ")]);
}

#[test]
fn a_key_may_have_the_escapes_of_a_name_in_xml() {
    check_texts(&[
        "<Row><Last_x0020_Name>«PERSON Mokoena»</Last_x0020_Name><Product_x0020_Name>Otter</Product_x0020_Name></Row>",
        "ID,Date_x0020_of_x0020_Birth,Pr_x00e9_nom\n1,«DATE_OF_BIRTH 1984-03-14»,«PERSON Thandiwe»\n",
    ]);
}
