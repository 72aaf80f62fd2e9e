use crate::check;

#[test]
fn each_card_is_a_record() {
    check(&[
        (
            "\u{feff}BEGIN:VCARD\r\nVERSION:3.0\r\nN:Oldenkamp;Marit;;Dr.;\r\nFN:Marit Oldenkamp\r\nitem1.TEL;TYPE=HOME,VOICE:4155550132\r\n\
             ADR;TYPE=HOME:;;Lindenweg 14\\; Hof;Potsdam;BB;14467;\r\nBDAY:1984-03-09\r\nEND:VCARD\r\n\
             begin:vcard\r\nnickname:Tobi\r\ntel;value=uri:tel:+1-555\r\nemail:t@post.example\r\nend:vcard\r\n",
            "{last_name=Oldenkamp, first_name=Marit, full_name=Marit Oldenkamp, phone=4155550132, street=Lindenweg 14\\; Hof, city=Potsdam, \
             postal_code=14467, date_of_birth=1984-03-09}, {preferred_name=Tobi, phone=+1-555, email=t@post.example}",
        ),
        ("BEGIN:VCARD\nADR;LABEL=\"Mill Lane: 1;\":;;;Leeds\n", "{street=Mill Lane: 1;, city=Leeds}"),
        ("BEGIN:VCARD\n    FN:Ada\n    BDAY:1815\n", "{full_name=Ada, date_of_birth=1815}"),
    ]);
}

#[test]
fn values_continue_on_further_lines() {
    check(&[
        ("N:Olden\r\n kamp;\r\n Marit\r\n", "{last_name=Olden\r\n kamp, first_name=Marit}"),
        (
            "N;ENCODING=QUOTED-PRINTABLE:M=C3=\n=BCller;J=C3=BCrgen\nBDAY:1815",
            "{last_name=M=C3=\n=BCller, first_name=J=C3=BCrgen, date_of_birth=1815}",
        ),
        (
            "@@ -2 +2 @@\n N:Byron;Ada\n-FN:Ada\n+FN:Ada By\n+ ron\n",
            "{last_name=Byron, first_name=Ada, full_name=Ada, full_name=Ada By\n+ ron}",
        ),
    ]);
}

#[test]
fn each_participant_is_a_record() {
    check(&[
        (
            "BEGIN:VEVENT\r\nORGANIZER;CN=\"Byron, Ada\":MAILTO:a@post.example\r\nATTENDEE;RSVP=TRUE;C\r\n N=Tobias Renner:mailto:t@post.example\r\n",
            "{full_name=Byron, Ada, email=a@post.example}, {full_name=Tobias Renner, email=t@post.example}",
        ),
        ("ATTENDEE;CUTYPE=ROOM;CN=Blue Room:mailto:r@post.example", "{email=r@post.example}"),
        ("ATTENDEE;CN=Tobias Ren", "{full_name=Tobias Ren}"),
    ]);
}

#[test]
fn similar_lines_are_no_properties() {
    check(&[("FN:12,main\nN: usize;\nn:a;b\nLABEL:loop\nTEL: string\n", "")]);
}
