//! Tables of LaTeX and MediaWiki, transactions of X12, and other files with a layout of their own.

use crate::{details::after, marked::check_texts};

#[test]
fn a_table_of_latex_has_its_headings_as_keys() {
    check_texts(&[
        "\\begin{tabular}{lll}\n\\hline\nFirst name & Last name & Plan \\\\\n\\hline\n«PERSON Zofia» & «PERSON Kwiatek» & Gold \\\\ \\hline\n\
         «PERSON Chidi» & «PERSON Okonkwo» & R\\&D\n\\end{tabular}\nCosts & fees follow.\n",
        "\\toprule\n & \\textbf{Plan} & \\multicolumn{1}{c}{\\textbf{Surname}} & dob \\\\\n\\midrule\n\
         0 & Tin \\& Co & \\emph{«PERSON Kwiatek»} & «DATE_OF_BIRTH 1980-02-03» \\\\\n\\bottomrule\n",
        "\\begin{align}\nx & = 1 \\\\\ny & = 2 \\\\\n\\end{align}\n",
    ]);
}

#[test]
fn a_table_of_mediawiki_has_its_headings_as_keys() {
    check_texts(&[
        "{| class=\"wikitable\"\n|+ Members\n|-\n! First name !! Last name !! Plan\n|-\n| «PERSON Zofia» || [[«PERSON Kwiatek»]] || Gold\n|-\n\
         | «PERSON Chidi» || style=\"color:red\" | «PERSON Okonkwo» || Tin\n|}\nThe End\n",
        "{|\n! scope=\"col\" | Plan\n! Last name\n! Date of birth\n|-\n| Gold\n| «PERSON Kwiatek»\n| «DATE_OF_BIRTH 1980-02-03»\n|}\n",
        "{|\n! Plan !! Price\n|-\n| Gold Plus || 12\n|}\n",
    ]);
}

#[test]
fn the_people_of_a_claim_are_found_and_its_organisations_are_not() {
    let segments = [
        "ST*837*0021",
        "NM1*85*2*HERON CLINIC",
        "N3*4 QUAY RD",
        "HL*2*1*22*0",
        "NM1*IL*1*«PERSON KWIATEK»*«PERSON ZOFIA»****MI*«HEALTH_INSURANCE_ID W123456789»",
        "N3*«LOCATION 12 FORE ST»",
        "N4*«LOCATION TRURO»*MA*«LOCATION 02666»",
        "DMG*D8*«DATE_OF_BIRTH 19800203»*F",
        "REF*SY*«US_SSN 536904399»",
        "PER*IP**HP*«PHONE_NUMBER 4155550132»",
        "NM1*PR*2*ACME HEALTH",
        "N3*1 MAIN ST",
        "SE*13*0021",
    ];
    check_texts(&[&segments.join("~"), &segments.join("~\r\n"), &segments.join("\n")]);
}

#[test]
fn a_cookie_is_a_secret_outside_a_header_too() {
    check_texts(&[
        r#"{"cookies": [{"name": "sessionid", "value": "«SECRET {l32}»"}, {"name": "theme", "value": "dark"}]}"#,
        r#"[{"name": "shop", "value": "«SECRET {l32}»", "httpOnly": true}]"#,
        "#HttpOnly_.shop.example\tTRUE\t/\tTRUE\t1893456000\tsessionid\t«HTTP_AUTHORIZATION {l32}»\n",
    ]);
}

#[test]
fn a_pair_is_read_in_more_layouts() {
    check_texts(&[
        "<elementProp name=\"p\"><stringProp name=\"Argument.value\">«PASSWORD Tr0ub4dor»</stringProp>\
         <stringProp name=\"Argument.name\">password</stringProp></elementProp>",
        "1,1,first_name,«PERSON Zofia»\n2,1,plan,Gold\n3,1,last_name,«PERSON Kwiatek»",
        "1,first_name,varchar\n2,last_name,FamilyName\n",
        "Setting,Dev,Prod,Owner\nhost,localhost,db,platform\npassword,«PASSWORD sunshine»,«PASSWORD Tr0ub4dor»,platform\n",
        "Key,Default,Current\nport,5432,5433\ndb_password,,«PASSWORD Tr0ub4dor»\n",
        "entity,label,text\n1,last_name,«PERSON Kwiatek»\n2,plan,Gold\n",
    ]);
}

#[test]
fn a_line_of_prose_may_have_several_addresses() {
    check_texts(&["He resides at «LOCATION 12 Fore Street» and she lives at «LOCATION 9 Ash Road»."]);
}

#[test]
fn counts_events_rates_and_formats_are_no_values() {
    check_texts(&[
        "id           10553\nlast_name    10550\nphone        10433\nssn           9871\ndtype: int64\n",
        "enum EventType {\n    UserLoggedIn = 1000,\n    UserChangedPassword = 1001,\n}\n",
        "LIMITS = {\n    \"change_password\": \"5/m/user\",\n}\n",
        "import os\nx = f\"{data['access_token']:s}{app.secret:s}\"\n",
        "const icons = {password:'lock', user:'person'};\n",
        "# See Message Id <«EMAIL_ADDRESS 87y3gtcwa2@example.org»>\n",
    ]);
}

#[test]
fn a_login_of_two_everyday_words_and_a_shortened_direction_stay_hidden() {
    let later = after("first_name,last_name,street\nMark,Brown,12 North Larkspur Street\nMax,Price,\n");
    assert_eq!(later("see mark.brown and mark_brown.pdf"), "see [PERSON].[PERSON] and [PERSON]_[PERSON].pdf");
    assert_eq!(later("max.price or mark_price"), "max.price or mark_price");
    assert_eq!(later("at 12 N Larkspur St or 12 N Larkspur Street"), "at [LOCATION] or [LOCATION]");
}
