//! Labels of HTML that have no colon.

use crate::marked::check_texts;

#[test]
fn an_element_labels_the_next() {
    check_texts(&[
        r#"<div class="label">Date of birth</div><div class="value">«DATE_OF_BIRTH 1980-01-02»</div>"#,
        "<span>Last name</span><span>«PERSON Trew»</span>",
        "<li><b>Last name</b> <span>«PERSON Trew»</span></li>",
        "<div class=row>\n <div class=col><b>Last name</b></div>\n <div class=col>«PERSON Trew»</div>\n</div>",
        "<p class=field-label>Last name</p><p>«PERSON Trew»</p><p class=field-label>Plan</p><p>Gold</p>",
    ]);
}

#[test]
fn menus_headings_and_hints_have_no_values() {
    check_texts(&[
        "<div><span>Password</span><span>Change</span></div>",
        "<ul><li>Last name</li><li>Status</li></ul>",
        "<div><span>Last name</span><a href=/edit>Edit</a></div>",
        "<div><div>First name</div><div>Last name</div></div>",
        "<div><div>Last name</div><div>Status</div><div>Plan</div></div>",
        "<div><div class=label>Password</div><div class=hint>Min8chars</div></div>",
        "<div class=label>Last name</div><div class=value>{{ user.last_name }}</div>",
        "<div class=label>Last name</div><div class=value></div><div>Orders</div>",
    ]);
}

#[test]
fn a_dash_may_follow_a_label() {
    check_texts(&[
        "Surname - «PERSON Polglase»\nPassword - «PASSWORD Wombat77x»\n",
        "- **Surname** – «PERSON Hocking»\n- **Address** — «LOCATION 12 Fore St, Truro»\n",
        "- **Name** – The name of the thing\n- **Address** – Billing Address\nPassword - Reset\nFirst Name - Last Name\nSurname - Required\n",
    ]);
}
