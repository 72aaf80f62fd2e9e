//! Values that are joined, split or laid out in less common ways.

use super::check_texts;

#[test]
fn a_couples_name_is_one_finding() {
    check_texts(&[
        "name,email\n«PERSON Ann & Bob Polglase»,«EMAIL_ADDRESS ab@example.org»\n«PERSON Mr & Mrs J Rosevear»,«EMAIL_ADDRESS r@example.org»\n",
        "<c><firstName>«PERSON Ann &amp; Bob»</firstName><lastName>«PERSON Smith/Loring»</lastName></c>",
        "Name: «PERSON Ann & Bob Carlyon»\nEmail: «EMAIL_ADDRESS cc@example.org»\n",
        "Patient: «PERSON Ann and Bob Carlyon» came in",
        "Patient: «PERSON Ann Carlyon» and her son came in",
        "Customer: «PERSON Uta und Jens Renner»",
        "first_name,n\n«PERSON Ann + Bob»,1\n",
        "<full_name>Smith &amp; Sons Ltd</full_name><full_name>Smith &amp; Sons</full_name>",
    ]);
}
