//! Values that the marks of a search have split.

use crate::marked::check_texts;

#[test]
fn a_name_is_found_across_a_highlight_whose_marks_stay() {
    check_texts(&[
        "Full name: «PERSON Tegan Polglase»\n\nmet <em>«PERSON Tegan»</em> «PERSON Polglase» today\n",
        "Full name: «PERSON Tegan Polglase»\n\nmet «PERSON Tegan» **«PERSON Polglase»** today\n",
        "Full name: «PERSON Tegan Polglase»\n\nmet <span class=\"hit\">«PERSON Teg»</span>«PERSON an Polglase» today\n",
    ]);
}
