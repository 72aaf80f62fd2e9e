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

#[test]
fn a_column_of_common_names_needs_no_identifier() {
    check_texts(&[
        "[{'rep': '«PERSON Andrew Fuller»', 'n': 1}, {'rep': '«PERSON Nancy Davolio»', 'n': 4}, {'rep': '«PERSON Emeka Hollis»', 'n': 2}]",
        "[{'rep': 'Peter Pan', 'n': 1}, {'rep': 'Blue Heron', 'n': 4}]",
        "[{'book': 'Peter Pan', 'n': 1}, {'book': 'David Copperfield', 'n': 4}]",
    ]);
}

#[test]
fn a_heading_is_a_name_if_the_address_below_has_its_initials() {
    check_texts(&[
        "## «PERSON Henrike Sandoval»\n\n- Email: «EMAIL_ADDRESS hs1@post.example»\n- Desk: 4\n",
        "## Human Resources\n\n- Email: «EMAIL_ADDRESS hr@post.example»\n- Desk: 4\n",
    ]);
}

#[test]
fn buyers_are_distinguished_from_goods() {
    check_texts(&[
        "Name,Email,Agent Email,Price\n«PERSON Adaeze Okonkwo»,«EMAIL_ADDRESS a@post.example»,«EMAIL_ADDRESS sam@shop.example»,10\n\
         «PERSON Wiebke Oltmanns»,«EMAIL_ADDRESS w@post.example»,«EMAIL_ADDRESS sam@shop.example»,12\n",
        "Name,Address,Quantity\n«PERSON John Smith»,«LOCATION 4 Wesley Place»,1\n«PERSON Mary Jones»,«LOCATION 9 Ash Road»,2\n",
        "Name,Room,Price\n«PERSON John Smith»,12,100\n«PERSON Mary Jones»,14,100\n«PERSON Sarah Miller»,15,100\n",
        "Name,Price\nPeter Pan,3\nJack Daniels,4\nGarden Hose,5\nSteel Kettle,6\n",
        "Driver,DOB\n«PERSON Oriel Tregarthen»,«DATE_OF_BIRTH 1981-04-12»\n«PERSON Jago Bolitho»,«DATE_OF_BIRTH 1990-05-03»\n",
    ]);
}

#[test]
fn a_list_of_contacts_may_have_a_space_after_its_commas() {
    for bullet in ["", "- "] {
        check_texts(&[&format!(
            "{bullet}«PERSON John Smith», «EMAIL_ADDRESS js77@post.example»\n{bullet}«PERSON Mary Jones», «EMAIL_ADDRESS sunny@post.example»\n"
        )]);
    }
}

#[test]
fn a_host_and_a_client_with_an_unusual_name_are_people() {
    check_texts(&[
        "Host Name,Host Email\n«PERSON Sarah Jones»,«EMAIL_ADDRESS sarah.jones@example.org»\n«PERSON David Miller»,«EMAIL_ADDRESS dm7@example.org»\n",
        "Host Name,Owner Email\nBuild Server,«EMAIL_ADDRESS a@example.org»\n",
        "Client,Email\n«PERSON Kit Harington»,«EMAIL_ADDRESS p1@example.org»\n",
        "Parent Name,Email\n«PERSON Anna Bank»,«EMAIL_ADDRESS p1@example.org»\n",
    ]);
}

#[test]
fn a_person_may_be_a_p_of_xml_or_a_wards_doctor() {
    check_texts(&[
        "<people><p name=\"«PERSON Ngozi Adeyemi»\"><email>«EMAIL_ADDRESS s82@example.org»</email></p></people>",
        "Patient,Room,Attending\n«PERSON Marit Oldenkamp»,12,«PERSON Dr. Quandt»\n",
        "Table,Attending\n4,Maybe\n",
    ]);
}

#[test]
fn a_name_column_of_things_needs_no_price() {
    check_texts(&[
        "email,name\n«EMAIL_ADDRESS dm7@example.org»,Advanced Python\n«EMAIL_ADDRESS dm7@example.org»,Linear Algebra\n«EMAIL_ADDRESS dm7@example.org»,Organic Chemistry\n",
        "first_name,last_name,email,name\n«PERSON Ngozi»,«PERSON Adeyemi»,«EMAIL_ADDRESS u1@example.org»,Linear Algebra\n«PERSON Ife»,«PERSON Ilori»,«EMAIL_ADDRESS u2@example.org»,Organic Chemistry\n«PERSON Ige»,«PERSON Iyanda»,«EMAIL_ADDRESS u3@example.org»,Advanced Python\n",
        "first_name,last_name,email,name\n«PERSON Xiadani»,«PERSON Quennell»,«EMAIL_ADDRESS u1@example.org»,«PERSON Xia Quennell»\n",
        "email,name\n«EMAIL_ADDRESS u7@example.org»,«PERSON Xiadani Quennell»\n«EMAIL_ADDRESS u7@example.org»,«PERSON Itzel Quennell»\n«EMAIL_ADDRESS u7@example.org»,«PERSON Yaretzi Toxqui»\n",
        "email,name\n«EMAIL_ADDRESS office@example.org»,«PERSON Xiadani Quennell»\n«EMAIL_ADDRESS office@example.org»,«PERSON Itzel Coyotl»\n«EMAIL_ADDRESS office@example.org»,«PERSON Yaretzi Toxqui»\n",
    ]);
}

#[test]
fn relatives_and_contributors_have_keys_of_their_own() {
    check_texts(&[
        "BEGIN:VCARD\nX-EVOLUTION-SPOUSE:«PERSON Maria»\nX-MS-ASSISTANT:«PERSON Jenny»\nEND:VCARD\n",
        "{\"name\":\"x\",\"contributors\":[\"«PERSON Sarah Oldenkamp»\"]}",
        "REDIS_PW=«PASSWORD marmalade»\n",
    ]);
}

#[test]
fn a_name_column_may_have_titles_or_categories() {
    check_texts(&[
        "first_name,last_name,name\n«PERSON Leonie»,«PERSON Köhler»,Problem Solver\n«PERSON Leonie»,«PERSON Köhler»,Evil Walks\n«PERSON Leonie»,«PERSON Köhler»,Whole Lotta\n",
        "email,name\n«EMAIL_ADDRESS u1@example.org»,Rock\n«EMAIL_ADDRESS u2@example.org»,Rock\n«EMAIL_ADDRESS u3@example.org»,Rock\n",
        "{\"a\":{\"first_name\":\"«PERSON Leonie»\",\"last_name\":\"«PERSON Köhler»\"},\"b\":{\"name\":\"«PERSON Xiadani Toxqui»\",\"email\":\"«EMAIL_ADDRESS u1@example.org»\"}}",
    ]);
}

#[test]
fn a_name_beside_an_address_counts_whoever_else_its_row_names() {
    let names = ["Ekundayo Bamidele", "Iyadunni Owolabi", "Adebowale Olusanya"];
    for (headings, others) in [
        ("manager,spouse", "«PERSON Gbolahan Iyanda»,«PERSON Ige Adelusi»"),
        ("parent_first_name,parent_last_name", "«PERSON Gbolahan»,«PERSON Iyanda»"),
    ] {
        let row =
            |(number, name)| format!("«PERSON {name}»,«EMAIL_ADDRESS u{number}@example.org»,{others}\n");
        let rows = String::from_iter(names.into_iter().enumerate().map(row));
        check_texts(&[&format!("name,email,{headings}\n{rows}")]);
    }
    check_texts(&[
        r#"{"name":["«PERSON Sarah Jones»","«PERSON Maanav Saraf»"],"email":["«EMAIL_ADDRESS a1@example.org»","«EMAIL_ADDRESS b2@example.org»"],"manager":["«PERSON Tegan Polglase»","«PERSON Ife Adeyemi»"]}"#,
    ]);
}

#[test]
fn a_full_name_in_lower_case_counts_under_a_role() {
    check_texts(&[
        "patient,dob\n«PERSON john smith»,«DATE_OF_BIRTH 1981-03-14»\n",
        "{\"customer\": \"«PERSON david miller»\", \"email\": \"«EMAIL_ADDRESS dm@example.org»\"}",
        "Patient: «PERSON john smith»\nDOB: «DATE_OF_BIRTH 1981-03-14»\n",
        "customer,dob\n«PERSON Anke Vosskamp»,«DATE_OF_BIRTH 1981-03-14»\n«PERSON soizic kerbrat»,«DATE_OF_BIRTH 1981-04-14»\n«PERSON ngozi okonkwo»,«DATE_OF_BIRTH 1981-05-14»\n",
        "{\"owner\": \"platform team\", \"email\": \"«EMAIL_ADDRESS dm@example.org»\"}",
        "{\"customer\": \"not found\", \"email\": \"«EMAIL_ADDRESS dm@example.org»\"}",
    ]);
}

#[test]
fn a_column_without_a_heading_is_judged_as_one_with_an_unknown_heading() {
    check_texts(&[
        ",dob\n«PERSON John Smith»,«DATE_OF_BIRTH 1980-01-02»\n«PERSON Idris Pellow»,«DATE_OF_BIRTH 1971-05-06»\n",
        "<table><tr><th></th><th>dob</th></tr><tr><td>«PERSON John Smith»</td><td>«DATE_OF_BIRTH 1980-01-02»</td></tr></table>",
        "{\"columns\":[\"total\"],\"index\":[\"«PERSON John Smith»\",\"«PERSON Mary Jones»\"],\"data\":[[1],[2]]}",
        "{\"fonts\":[\"Times New Roman\",\"Arial Black\"]}",
    ]);
}

#[test]
fn the_other_keys_of_a_list_of_people_are_names() {
    check_texts(&[
        "{\"«PERSON Idris Pellow»\":\"«PHONE_NUMBER 415-555-0134»\",\"«PERSON Mary Jones»\":\"«PHONE_NUMBER 415-555-0133»\"}",
        "«PERSON Mary Jones»: «PHONE_NUMBER 415-555-0133»\n«PERSON Idris Pellow»: «PHONE_NUMBER 415-555-0134»\n",
        "{\"Idris Pellow\":\"«PHONE_NUMBER 415-555-0134»\"}",
    ]);
}

#[test]
fn korean_and_japanese_names_count_under_a_role() {
    check_texts(&[
        "고객,担当者,联系人\n«PERSON 김민준»,«PERSON 鈴木花子»,«PERSON 欧阳娜»\n",
        "担当者,id\n山田商店,1\n",
    ]);
}

#[test]
fn a_member_of_a_club_needs_no_common_given_name() {
    check_texts(&["Mitglied,Email\n«PERSON Petronella Wickstead»,«EMAIL_ADDRESS a@x.org»\n"]);
}

#[test]
fn a_full_name_under_who_needs_no_common_given_name() {
    check_texts(&[
        "| Who | Reason |\n|---|---|\n| «PERSON Marnie Eastaugh» | Annual leave |\n| «PERSON Osric Bellweather» | Sick |\n",
        "| Who | Task |\n|---|---|\n| Platform Team | Upgrade |\n| Customer Support | Reply |\n",
    ]);
}
