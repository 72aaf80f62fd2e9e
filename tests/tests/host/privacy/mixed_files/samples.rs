//! The files of a small shop. What an agent must not see stands between `«` and `»`.
//!
//! No two files have a value in common, so that none is masked only because another file gave it away.

/// By name, in the order in which a directory lists them. Source code comes first, so the beginning of a result says nothing about its rest.
pub(super) const FILES: [(&str, &str); 13] = [
    ("account.py", PYTHON),
    ("admission.hl7", HL7),
    ("app.env", ENV),
    ("compose.yaml", YAML),
    ("contacts.vcf", VCARD),
    ("customers.csv", CSV),
    ("export.json", JSON),
    ("invoice.xml", XML),
    ("members.html", HTML),
    ("notes.md", MARKDOWN),
    ("page.rs", RUST),
    ("products.csv", PRODUCTS),
    ("seed.sql", SQL),
];

const PYTHON: &str = r#"import os
from dataclasses import dataclass


@dataclass
class Account:
    first_name: str
    last_name: str
    password: str | None = None


def connect(host, password=None, token=None):
    password = password or os.environ["DB_PASSWORD"]
    name = host
    return Client(host, password=password, api_key=token, name=name)


def rename(account, entered):
    account.last_name = entered
    address = entered
    return address
"#;

const RUST: &str = r"use std::fmt;

pub struct Page {
    pub address: *mut u8,
    pub password: Option<String>,
}

impl Page {
    pub fn new(start: *mut u8, entered: Option<String>) -> Self {
        let password = entered;
        Self { address: start, password }
    }
}
";

const HL7: &str = r"MSH|^~\&|ADT|WARD|LAB|WARD|20260105||ADT^A01|77|P|2.5
PID|1||«4471902»^^^WARD^MR||«Sandoval»^«Imke»||«19710105»|F
";

const ENV: &str = "DEBUG=false
DB_HOST=db.internal
DB_PASSWORD=«Wint3r-Otter»
SMTP_PASSWORD=
";

const YAML: &str = "services:
  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: «grey heron 77»
  web:
    environment:
      - name: SESSION_SECRET
        value: «k9Tq2-Lm4xw»
      - name: LOG_LEVEL
        value: debug
";

const VCARD: &str = "BEGIN:VCARD
VERSION:3.0
N:«Haverkorn»;«Piet»;;;
FN:«Piet Haverkorn»
TEL;TYPE=cell:«+44 20 7946 0958»
CATEGORIES:wholesale
END:VCARD
";

pub(super) const CSV: &str = r#"name,email,note,plan
«Marit Oldenkamp»,«m.oldenkamp@post.example»,"calls on Mondays,
never before ten",gold
«Tobias Renner»,«tobias.renner@post.example»,,basic
«Zoë Vasquez»,«zoe@post.example»,pays late,gold
«Ansgar Lindqvist»,«lindqvist@post.example»,,basic
«Noor Achterberg»,,moved,basic
«Emeka Okonjo»,«emeka.o@post.example»,,gold
"#;

/// The row that the second commit adds to [`CSV`].
pub(super) const ADDED_ROW: &str = "«Liesel Brandvold»,«lbrandvold@post.example»,new,basic\n";

const JSON: &str = r#"{
  "customers": [
    { "name": "«Ottilie Marchetti»", "dob": "«1984-03-09»", "iban": "«DE89370400440532013000»", "plan": "gold" }
  ],
  "product": { "name": "Garden Hose" }
}
"#;

const XML: &str = r#"<?xml version="1.0"?>
<invoice number="2026-17">
  <customer lastName="«Duquesne»">
    <street>«14 Mill Lane»</street>
    <card>«4111 1111 1111 1111»</card>
  </customer>
  <total>31.50</total>
</invoice>
"#;

const HTML: &str = "<table>
<tr><th>Surname</th><th>Date of birth</th><th>Level</th></tr>
<tr><td>«O&#39;Halloran»</td><td>«21.11.1979»</td><td>silver</td></tr>
</table>
";

const MARKDOWN: &str = "# Callbacks

| Full name | Phone | Topic |
|---|---|---|
| «Henrike Szabo» | «(415) 555-0132» | refund |

Connect with:

```python
client = connect(host, password=entered)
```
";

const PRODUCTS: &str = "name,department
Steel Kettle,Kitchen
Walnut Board,Kitchen
Trail Runner,Outdoor
";

/// It also fills the database.
pub(super) const SQL: &str =
    "CREATE TABLE staff (id INTEGER, first_name TEXT, last_name TEXT, ssn TEXT, shift TEXT);
INSERT INTO staff VALUES (1, '«Casimir»', '«Wetherby»', '«536-90-4399»', 'early');
INSERT INTO staff VALUES (2, '«Yolanda»', '«Pellegrino»', NULL, 'late');
";
