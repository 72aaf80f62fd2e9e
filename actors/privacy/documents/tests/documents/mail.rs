use crate::check;

const ADA: &str = "{full_name=Ada Byron, email=a@b.example}";

#[test]
fn headers_have_mailboxes() {
    let texts = [
        "From: Ada Byron <a@b.example>\r\n",
        "\u{feff}Reply-To: \"Ada Byron (Sales)\" <a@b.example>",
        "> > Sender: a@b.example (Ada Byron)\n",
        "+    Signed-off-by: Ada Byron <a@b.example>\n",
        "Author:     Ada Byron <a@b.example>\nDate:   Mon Mar 3\n",
        "**Von:** 'Ada Byron' via Lists <a@b.example>",
        "À\u{a0}: Ada Byron [mailto:a@b.example]",
        "To: Friends: Ada Byron\r\n <a@b.example<mailto:a@b.example>>;",
        "Cc: Ada Byron <a@b.example",
    ];
    check(&texts.map(|text| (text, ADA)));
}

#[test]
fn lists_are_split() {
    check(&[
        (
            "To: \"Oldenkamp, Marit\" <m@b.example>, x@b.example,\r\n\tRenner, Tobias <t@b.example>; ada <a@b.example>\r\n",
            "{full_name=Oldenkamp, Marit, email=m@b.example}, {email=x@b.example}, {full_name=Renner, Tobias, email=t@b.example}, \
             {full_name=ada, email=a@b.example}",
        ),
        (
            "From: =?UTF-8?Q?J=C3=BCrgen_M?= <j@b.example>",
            "{full_name==?UTF-8?Q?J=C3=BCrgen_M?=, email=j@b.example}",
        ),
        ("From: Shop <no-reply@b.example>", "{email=no-reply@b.example}"),
        (
            "From: Ada <<EMAIL_ADDRESS_0123456789abcdef>>",
            "{full_name=Ada, email=<EMAIL_ADDRESS_0123456789abcdef>}",
        ),
    ]);
}

#[test]
fn names_alone_count_only_in_a_mail() {
    check(&[
        (
            "From: Ada Byron\nSent: Monday\nTo: Renner, Tobias; Marit Oldenkamp\n",
            "{full_name=Ada Byron}, {full_name=Renner, Tobias}, {full_name=Marit Oldenkamp}",
        ),
        ("On 3/4/25 10:00 AM, Ada Byron wrote:\n", "{full_name=Ada Byron}"),
        ("From: New York\nTo: Los Angeles\n", ""),
        ("from: Option<Address>,\nto: Vec<Mailbox>,\nsubject: String,\n", ""),
    ]);
}

#[test]
fn mailboxes_stand_amid_text() {
    let texts = [
        "On Mon, Mar 3, 2025 at 10:00 AM Ada Byron <a@b.example> wrote:",
        "> On Mon, 3 Mar 2025, Ada Byron <\n> a@b.example> wrote:",
        "Am 03.03.2025 um 10:00 schrieb Ada Byron <a@b.example>:",
        "authors = [\"Ada Byron <a@b.example>\"]",
        "to: 'Ada Byron <a@b.example>',",
        "Author: <git.Actor \"Ada Byron <a@b.example>\">",
        "// Copyright 2020 Ada Byron <a@b.example>",
        "It broke Tuesday. Contact Ada Byron <a@b.example>.",
        "From: Ada Byron &lt;a@b.example&gt;",
        r#"{"to": "\"Ada Byron\" \u003ca@b.example\u003e"#,
    ];
    check(&texts.map(|text| (text, ADA)));
    check(&[
        ("- Piet van der Berg <p@b.example>", "{full_name=Piet van der Berg, email=p@b.example}"),
        ("Report bugs to <a@b.example>. Email <a@b.example> or Sales <s@b.example>.", ""),
    ]);
}
