//! A hidden value stays hidden in parts, and in rows that differ a little.

use crate::{
    details::after,
    marked::{check_marked, check_texts},
};

#[test]
fn the_words_of_a_full_name_are_found_alone() {
    let later = after("name,email\nHedra Angove,h7@post.example\nMax Price,m8@post.example\n");
    check_marked(
        &[
            "«PERSON Angove» rang; «PERSON Hedra» wants a refund.",
            "«PERSON Angove»_invoice_1001.pdf",
            "Price on request",
        ],
        later,
    );
    check_texts(&[
        "customer_name,note\n«PERSON Hedra Angove»,«PERSON Hedra» wants a refund\n«PERSON Max Price»,Price was too high\n",
    ]);
}

#[test]
fn an_address_is_found_on_several_lines_and_by_its_street() {
    let later = after("id,address\n1,\"12 Fore St, Truro, TR1 2AB\"\n");
    let texts = [
        "«LOCATION 12 Fore St»\n«LOCATION Truro»\n«LOCATION TR1 2AB»\n",
        "Parcel for «LOCATION 12 Fore St» came back.",
        "Truro is far",
    ];
    check_marked(&texts, later);
}

#[test]
fn one_row_of_hidden_cells_is_found_under_aliases() {
    let later = after(
        "[{'first_name': 'Mark', 'last_name': 'Brown', 'city': 'Potsdam', 'zip': '14467', 'email': 'm@post.example'}]",
    );
    let rows = [
        "[{'fn': '«PERSON Mark»', 'ln': '«PERSON Brown»'}]",
        "[{'c': '«LOCATION Potsdam»', 'z': '«LOCATION 14467»'}]",
        "[{'colour': 'Brown'}]",
    ];
    check_marked(&rows, later);
}

#[test]
fn a_password_of_random_letters_is_found_again() {
    check_marked(&["it was «PASSWORD xkqjvbnwpt» before"], after("DB_PASSWORD=xkqjvbnwpt\n"));
}

#[test]
fn later_rows_may_group_a_number_in_another_way() {
    let later = after("id,last_name,phone,password\n1,Nance,7700900457,rainbow\n");
    check_marked(&["2,«PERSON Trew»,«PHONE_NUMBER 7700-900458»,«PASSWORD sunflower»\n"], later);
}

#[test]
fn a_plain_password_is_hidden_where_its_line_comes_back() {
    let later = after("login,password\nbob,tulip\ncarl,dragon\n");
    check_marked(
        &[
            "@@ -2,2 +2,2 @@\n bob,«PASSWORD tulip»\n-carl,«PASSWORD dragon»\n+karl,«PASSWORD dragon»\n",
            "rose,tulip\n",
        ],
        later,
    );
    check_marked(&["  bob: «PASSWORD tulip»\n", "flower: tulip\n"], after("passwords:\n  bob: tulip\n"));
}

#[test]
fn joined_names_are_found_alone_and_in_folders() {
    let later = after("[{'group_concat(last_name)': 'Oldenkamp,Whitlock'}]");
    check_marked(
        &["Chase «PERSON Oldenkamp».", "[DIR] «PERSON Whitlock»2024", "/clients/«PERSON Whitlock»2024/notes"],
        later,
    );
}

#[test]
fn an_everyday_surname_is_found_under_any_alias_and_beside_an_initial() {
    let later = after(
        "[{'last_name': 'Brown', 'email': 'm@post.example'}, {'last_name': 'Wu', 'email': 'w@post.example'}]",
    );
    let rows = [
        "[{'label': '«PERSON Brown»', 'n': 3}, {'label': '«PERSON Wu»', 'n': 1}]",
        "[{'id': 1, 'value': '«PERSON Brown»'}, {'id': 2, 'value': '«PERSON Wu»'}]",
        "[{'label': '«PERSON Brown»', 'value': 3}, {'label': '«PERSON Wu»', 'value': 1}]",
        "[{'shown': 'E. «PERSON Brown»'}, {'shown': '«PERSON Wu», L.'}]",
        "[{'label': 'Brown'}, {'label': 'Purple'}]",
    ];
    check_marked(&rows, later);
}

#[test]
fn a_hidden_town_stays_hidden_in_the_line_of_a_name() {
    let later =
        after("name,email,street,city,zip\nMarit Oldenkamp,mo@post.example,Lindenallee 14,Bremen,28195\n");
    let texts = [
        "- «PERSON Marit Oldenkamp» («LOCATION Bremen», «LOCATION 28195»)",
        "«PERSON Marit Oldenkamp» lives at «LOCATION Lindenallee 14» in «LOCATION 28195» «LOCATION Bremen».",
        "«PERSON Marit Oldenkamp» paid 28195\nBremen is far",
    ];
    check_marked(&texts, later);
}

#[test]
fn an_everyday_surname_is_found_under_a_role_and_in_a_column_of_hidden_names() {
    let later = after("last_name,email\nSmith,a@post.example\nBrown,b@post.example\nKing,c@post.example\n");
    let texts = [
        "[{'customer': '«PERSON Brown»', 'n': 1}, {'customer': '«PERSON King»', 'n': 2}]",
        "[{'buyer': '«PERSON Brown»', 'total': 1}, {'buyer': '«PERSON Smith»', 'total': 2}]",
        "[{'owner': '«PERSON King»'}]",
        "id,who\n1,«PERSON Smith»\n2,«PERSON Brown»\n3,«PERSON King»\n4,nobody\n",
        "who,n,shade\n«PERSON Smith»,1,Brown\nnone,2,Purple\nnone,3,Teal\n",
    ];
    check_marked(&texts, later);
}

#[test]
fn a_short_name_is_found_in_capitals_and_as_a_cell() {
    let later = after("last_name,email\nVosper,a@post.example\n");
    check_marked(
        &["Paid by «PERSON VOSPER» today", "[{'lower(x)': '«PERSON vosper»'}]", "the vosper branch"],
        later,
    );
}

#[test]
fn a_phone_number_is_found_without_its_country_code() {
    let later = after("id,phone\n1,+44 20 7946 0501\n2,+1 415 555 0132\n");
    check_marked(&["ref «PHONE_NUMBER 02079460501»", "ref «PHONE_NUMBER 4155550132»"], later);
}

#[test]
fn a_list_of_hidden_names_or_towns_is_masked_in_any_layout() {
    let later = after(
        "last_name,email,city\nWu,a@post.example,Leeds\nBrown,b@post.example,Bath\nKing,c@post.example,York\n",
    );
    let layouts = [
        "- §\n",
        "1. **§**: 4 orders\n",
        "§\n",
        "- x: §\n  n: 1\n",
        "<title>§</title>\n",
        "§,7\n",
        "§; ",
        "{'group': '§'}, ",
    ];
    for (data_type, values) in [("PERSON", ["Wu", "Brown", "King"]), ("LOCATION", ["Leeds", "Bath", "York"])]
    {
        for layout in layouts {
            let items = values.map(|value| layout.replace('§', &format!("«{data_type} {value}»")));
            check_marked(&[&items.concat()], &later);
        }
    }
    check_marked(&["- Brown\n- Purple\n- King size\n", "Bath, York"], later);
}

#[test]
fn an_excerpt_with_a_cell_on_each_line_keeps_its_masks() {
    let later =
        after("first_name,last_name,city,zip,password,email\nJo,Park,Bonn,53111,football,a@post.example\n");
    let texts = [
        "@@ -7,5 +7,5 @@\n  <td>«EMAIL_ADDRESS a@post.example»</td>\n- <td>basic</td>\n+ <td>gold</td>\n </tr>\n <tr>\n  <td class=\"a\">«PERSON Jo»</td>\n",
        "   \"«LOCATION Bonn»\",\n   \"«LOCATION 53111»\",\n   \"«PASSWORD football»\",\n   \"«EMAIL_ADDRESS a@post.example»\"\n  ]\n ]\n}",
        "   \"tennis\",\n   \"football\"\n  ]\n}",
    ];
    check_marked(&texts, later);
}

#[test]
fn a_name_is_found_in_a_folders_name_with_any_sign_between_its_words() {
    let later = after("first_name,last_name,email\nJürgen,Köhler,a@post.example\n");
    let texts = [
        "[DIR] «PERSON Koehler»_«PERSON Juergen»\n[DIR] «PERSON Juergen» «PERSON Koehler»\n[DIR] «PERSON Koehler»\n[DIR] Blue Prints\n",
        "/srv/«PERSON Koehler», «PERSON Juergen»/a and «PERSON Koehler»-«PERSON Juergen»/b",
        "[FILE] «PERSON juergen».«PERSON koehler».json",
    ];
    check_marked(&texts, later);
}

#[test]
fn an_excerpt_that_begins_below_a_street_keeps_the_town_hidden() {
    let later = after(
        "Name: Eluned Probert\nAddress: 14 Fore Street\n         Camborne\n         TR14 8AB\nTel: 01492 640111\n",
    );
    let texts = [
        "@@ -3,4 +3,4 @@\n          «LOCATION Camborne»\n          «LOCATION TR14 8AB»\n Tel: «PHONE_NUMBER 01492 640111»\n-Plan: gold\n+Plan: free\n",
        "Camborne\nis a town\n",
    ];
    check_marked(&texts, later);
}

#[test]
fn a_cell_of_a_hidden_column_is_masked_beside_the_part_that_its_form_gives_away() {
    let later = after("id,last_name,joined,account_number\n1,Nance,2024-01-02,AB 77120 X\n");
    let row = later("2,Trew,2024-01-03,CD 10.2.3.4 Y\n");
    assert!(row.contains("[IP_ADDRESS]") && !row.contains("CD") && !row.ends_with("Y\n"), "{row}");
}

#[test]
fn a_file_name_may_drop_an_apostrophe() {
    let later = after("last_name,email\nO'Rourke,s7@post.example\n");
    check_marked(&["«PERSON orourke»-invoice.pdf", "«PERSON ORourke»_2026.pdf", "orders.pdf"], later);
}

#[test]
fn a_hidden_name_is_found_in_quoted_printable_of_latin_1() {
    check_marked(&["Frau «PERSON M=FCllerhoff» rief an"], after("last_name,plan\nMüllerhoff,gold\n"));
}

#[test]
fn a_hidden_name_stays_as_the_alias_of_an_import() {
    let code = "from tree import TreeWalker as Walker\n\n\ndef walk(root):\n    return Walker(root)\n";
    check_marked(&[code], after("last_name,plan\nWalker,gold\n"));
}
