//! Values that are joined, split or laid out in less common ways.

use super::{check_marked, check_texts, mask};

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

#[test]
fn a_list_of_lines_is_one_text() {
    check_marked(
        &[
            r#"{"text/plain":["  first_name last_name         dob\n","0    «PERSON Isolde»   «PERSON Kettering»  «DATE_OF_BIRTH 1980-01-01»\n","1     «PERSON Jasper»     «PERSON Mowbray»  «DATE_OF_BIRTH 1981-01-01»"]}"#,
            r#"{"text/html":["<table>\n","<tr>\n","<th></th>\n","<th>last_name</th>\n","</tr>\n","<tr>\n","<th>0</th>\n","<td>«PERSON Mowbray»</td>\n","</tr>\n","</table>"]}"#,
            r#"{"source":["import os\n","\n","def load(row):\n","    last_name = row.last_name\n","    return last_name"]}"#,
            r#"{"a":["last_name,n\n"],"b":["Mowbray,1\n"]}"#,
        ],
        mask,
    );
}
