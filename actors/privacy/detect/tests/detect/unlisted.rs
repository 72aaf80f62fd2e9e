//! Names under keys that no table lists.

use crate::marked::{check_marked, check_texts, mask};

/// Returns a table whose column of that heading stands beside addresses that don't spell it.
fn table(heading: &str, cells: [&str; 2]) -> String {
    let [one, other] = cells;
    format!(
        "{heading},Email\n{one},«EMAIL_ADDRESS a1@post.example»\n{other},«EMAIL_ADDRESS b2@post.example»\n"
    )
}

#[test]
fn a_key_that_asks_for_a_name_counts_beside_an_identifier() {
    let headings = "Parent Name|Child Name|Tenant Name|Donor Name|Dependent Name|Witness Name|Policyholder|Client|Name of witness|\
        Skipper's Full Name|godparentName|PROJECT_SPONSOR_NAME|Witness 2";
    for heading in headings.split('|') {
        check_texts(&[&table(heading, ["«PERSON Marit Ulmstead»", "«PERSON Emeka van Hollis»"])]);
    }
    check_texts(&["Witness Name: «PERSON Marit Ulmstead»\nEmail: «EMAIL_ADDRESS a1@post.example»\n"]);
    check_marked(&[r#"{"donor_name":"«PERSON Marit Ulmstead»","dob":"«DATE_OF_BIRTH 1980-01-01»"}"#], mask);
}

#[test]
fn any_other_key_needs_a_given_name_or_an_address_that_spells_the_name() {
    check_texts(&[
        &table("Skipper", ["«PERSON Marit Ulmstead»", "«PERSON Peter Hollis»"]),
        &table("Child Name", ["«PERSON Leo»", "«PERSON Ansgar»"]),
        "Skipper,Email\n«PERSON Marit Ulmstead»,«EMAIL_ADDRESS mulmstead@post.example»\n«PERSON Emeka Hollis»,\n",
        &table("Bought", ["Garden Hose", "Steel Kettle"]),
    ]);
}

#[test]
fn things_firms_and_records_without_an_identifier_do_not_count() {
    for heading in
        ["Product Name", "Company Name", "File Name", "hostname", "step_name", "Name of school", "Brands"]
    {
        check_texts(&[&table(heading, ["Peter Pan", "Blue Heron"])]);
    }
    check_texts(&[
        &table("Client", ["Heron Logistics", "Otter Ltd"]),
        &table("Tenant Name", ["Contoso", "Fabrikam"]),
        "Parent Name,Depth\nGarden Tools,1\nSteel Kettles,2\n",
    ]);
}

#[test]
fn common_given_names_show_that_first_and_last_are_names() {
    check_texts(&[
        "First,Last,Team\n«PERSON Peter»,«PERSON Hollis»,Ops\n«PERSON Marit»,«PERSON Ulmstead»,Ops\n«PERSON Anna»,«PERSON Trew»,Web\n",
        "Line,First,Last\n1,Morden,Edgware\n2,Brixton,Walthamstow\n",
    ]);
}
