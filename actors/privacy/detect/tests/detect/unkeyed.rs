//! Values that have no key, or one with other meanings, and that their layout gives away.

use aesp_detect::{Detector, Hints};

use crate::{
    marked::{check_marked, check_texts},
    masked,
};

#[test]
fn a_first_diff_hides_rare_names_phone_numbers_and_passwords() {
    check_texts(&[
        "@@ -3,2 +3,3 @@\n «PERSON Ysolde»,«PERSON Nance»,«DATE_OF_BIRTH 1981-04-12»,«PHONE_NUMBER 07700900452»,«PASSWORD Kx2trew22»\n \
         «PERSON Hedra»,«PERSON Trew»,«DATE_OF_BIRTH 1981-04-13»,«PHONE_NUMBER 07700900453»,«PASSWORD sunflower»\n\
         +«PERSON Jowan»,«PERSON Penhale»,«DATE_OF_BIRTH 1993-05-05»,«PHONE_NUMBER 07700900463»,«PASSWORD Qm4xx81Lp»\n",
        "«PERSON Jowan»,«PERSON Carlyon»,«LOCATION 4 Mill Rd»,«LOCATION Penryn»,«PASSWORD Hq82mmZp»\n«PERSON Hedra»,«PERSON Trew»,«LOCATION 6 Ash Road»,«LOCATION Newlyn»,«PASSWORD Zq7pw22aa»\n",
        "@@ -9 +9 @@\n | «PERSON Hedra Angove» | «DATE_OF_BIRTH 1981-04-12» | «PHONE_NUMBER 07700900452» |\n\
         +| «PERSON Jowan Trew» | «DATE_OF_BIRTH 1979-01-02» | «PHONE_NUMBER 07700900453» |\n",
        "INSERT INTO t VALUES (1,'«PERSON Jowan»','«PERSON Nance»','«DATE_OF_BIRTH 1981-04-12»'),(2,'«PERSON Hedra»','«PERSON Trew»','«DATE_OF_BIRTH 1979-01-02»');\n",
        "| Ledger | app | «PASSWORD Lp02zRt7» |\n| Mail | post | «PASSWORD Zebra7714» |\n| Shop | root | «PASSWORD k9#mPq2vLx» |\n",
        "ledger.example,tp,«PASSWORD Heron2026x»\nmail.example,jn,«PASSWORD k9#mPq2vLx»\n",
    ]);
}

#[test]
fn ids_films_and_goods_stay() {
    check_texts(&[
        "1,Blade Runner,1982-06-25,Warner\n2,Brief Encounter,1945-11-13,Cineguild\n",
        "2,Toaster,Pending,2026-07-19\n3,Lamp,Returned,2026-07-20\n",
        "7,«EMAIL_ADDRESS a7@post.example»,cus_NffrFeUfNV2Hib,Report2024.pdf\n8,«EMAIL_ADDRESS b8@post.example»,cus_Kq2rFeUfNV9Xya,Report2025.pdf\n",
        "build,ok,Release2024a\ntest,ok,Release2024b\n",
    ]);
}

#[test]
fn a_hunk_may_begin_below_the_name_of_a_pair() {
    check_texts(&[
        "+++ b/k.yaml\n@@ -3,3 +3,3 @@ env:\n     value: «PASSWORD Kx9trew22»\n   - name: A\n-    value: b\n+    value: c\n",
        "+++ b/k.yaml\n@@ -3,3 +3,3 @@ env:\n     value: production\n   - name: A\n-    value: b\n+    value: c\n",
    ]);
}

#[test]
fn the_margin_of_a_diff_is_no_fold() {
    check_texts(&[
        "@@ -1,4 +1,4 @@\n BEGIN:VEVENT\n-SUMMARY:Review\n+SUMMARY:Retro\n ORGANIZER:mailto:«EMAIL_ADDRESS tp@post.example»\n SEQUENCE:1\n",
    ]);
}

#[test]
fn a_letter_has_its_addressee_and_her_address() {
    check_texts(&[
        "«PERSON Mr John Smith»\n«LOCATION 8 Heron Lane»\n«LOCATION Truro»\n«LOCATION TR1 2AB»\n\nDear Mr «PERSON Smith»,\n",
        "Parcel 4\r\n\r\n  «PERSON Hedra Angove»\r\n  «LOCATION Hauptstraße 5»\r\n  «LOCATION 10115 Berlin»\r\n",
        "[{'body': 'Ship to «LOCATION 12 Fore Street, Truro, TR1 2AB»'}]",
        "Corner Bakery\n«PERSON John Smith»\n«LOCATION 8 Heron Lane»\n",
        "Corner Bakery\n8 Heron Lane\nTruro TR1 2AB\n",
        "Annual Summary\n2024 Edition\n",
    ]);
}

#[test]
fn a_heading_is_a_name_above_a_date_of_birth_or_among_other_names() {
    check_texts(&[
        "## «PERSON Jowan Polglase»\n\n- Phone: «PHONE_NUMBER +44 20 7946 0959»\n- Born: «DATE_OF_BIRTH 1975-11-30»\n",
        "## «PERSON Hedra Quarshie»\n- Email: «EMAIL_ADDRESS hedra@post.example»\n\n## «PERSON Jowan Polglase»\n- Email: «EMAIL_ADDRESS x7@post.example»\n",
        "Hi «PERSON Boris»,\n\nPhone: «PHONE_NUMBER 020 7946 0971»\n",
        "## Getting Started\n- Email: «EMAIL_ADDRESS x7@post.example»\n",
    ]);
}

#[test]
fn passwords_stand_beside_their_logins() {
    check_texts(&[
        "- Ledger: «EMAIL_ADDRESS tp@post.example» / «PASSWORD Heron2026x»\n",
        "Write to «EMAIL_ADDRESS tp@post.example» / Accounting",
        "import smtplib\ns = smtplib.SMTP(host)\ns.login(user, \"«PASSWORD Kx9trew22»\")\n",
        "s.login(\"bob\", \"«PASSWORD Kx9trew22»\")\n",
        "requests.get(u, auth=(\"bob\", \"«PASSWORD Hq82mmZp»\"))\n",
        "s.login(user, password)\nlogin(request, user, backend=\"accounts.Backend\")\n",
        "db:\n  user: app\n  pass: «PASSWORD sunshine»\n",
        "stage:\n  pass: inlining\n",
    ]);
}

#[test]
fn short_headings_count_in_the_rows_of_people() {
    check_texts(&[
        "Last name,Konto,Account\n«PERSON Trew»,«US_BANK_NUMBER 12345678»,«US_BANK_NUMBER 87654321»\n",
        "Konto,Account,Saldo\n12345678,87654321,12.50\n",
        "Surname,NOK,Line Mgr\n«PERSON Polglase»,«PERSON Jowan Nance»,«PERSON Hedra Carlyon»\n",
        "Nom;Prénom;N° SS\n«PERSON Lefèvre»;«PERSON Maëlle»;«NATIONAL_ID 2 81 04 75 123 456 78»\n",
    ]);
}

#[test]
fn maps_of_columns_widths_and_icons_have_no_values() {
    check_texts(&[
        "const widths = {\"ssn\": 110, \"dob\": 90};\nconst icons = { firstName: \"UserIcon\", password: \"lock-outline\" };\n",
        "columns:\n  dob: COL_7\n  phone: TEL1\n  ssn: field12\n",
        "forgot_password: Forgot?\nsecret: app-tls\n",
    ]);
}

#[test]
fn the_plus_of_an_added_line_begins_no_phone_number() {
    check_texts(&[
        "@@ -1,2 +1,2 @@\n date,item\n-2026-03-16,Paper\n+2026-03-16,Ink\n",
        "@@ -7 +7 @@\n-4410023688,Paper\n+4410023688,Ink\n",
        "@@ -7 +7,2 @@\n+«PHONE_NUMBER +44 20 7946 0958»,Ink\n+«PHONE_NUMBER 415-555-0132»,Ink\n",
        "Call\n«PHONE_NUMBER +44 20 7946 0958»\n",
    ]);
}

#[test]
fn notes_have_names_numbers_and_passwords_without_usual_keys() {
    check_texts(&[
        "«PERSON John Smith»: «PHONE_NUMBER (415) 555-0184»\n- «PERSON Mary Jones» - «PHONE_NUMBER (415) 555-0185»\nFront Desk: «PHONE_NUMBER (415) 555-0186»\n",
        "name,Number\n«PERSON Hanna Vogelsang»,«PHONE_NUMBER 07700900412»\n",
        "product,Number,price\nKettle,07700900412,12.00\n",
        "+++ b/db.yaml\n@@ -3,3 +3,3 @@\n     «PASSWORD Gartenzwerg2019»\n   host: a\n-  pool: 2\n+  pool: 3\n",
        "name,username,password\nnetflix.com,«EMAIL_ADDRESS ann@post.example»,«PASSWORD Kx9trew22»\n",
        "«PRIVATE_KEY {a22}==\n-----END PRIVATE KEY-----»",
    ]);
}

#[test]
fn the_speakers_of_chats_and_transcripts_are_found() {
    check_texts(&[
        "[09:14] «PERSON Sarah Nance»: the parcel is late\n[09:15] «PERSON Jowan Trew»: sorry\n",
        "12/03/2026, 14:02 - «PERSON Sarah Nance»: hello\n12/03/2026, 14:03 - «PERSON Jowan Trew»: hi",
        "[3/12/26, 2:02:11 PM] «PERSON Sarah Nance»: hello\r\n[3/12/26, 2:03:40 PM] «PERSON Jowan Trew»: hi\r\n",
        "10:02:11 From «PERSON Sarah Nance» to Everyone:\n\thello\n10:02:30 From «PERSON Jowan Trew» to Everyone:\n\thi\n",
        "«PERSON Sarah Nance»  10:02 AM\nhello\n\n«PERSON Jowan Trew»  10:03 AM\nhi\n",
        "WEBVTT\n\n00:01.000 --> 00:04.000\n<v «PERSON Sarah Nance»>Hello\n\n00:05.000 --> 00:06.000\n<v «PERSON Jowan Trew»>Hi\n",
        "**«PERSON Sarah Nance»:** shall we?\n**«PERSON Jowan Trew»:** yes\n**«PERSON Sarah Nance»:** when?\n**«PERSON Jowan Trew»:** now\nAction Items: none\n",
        "Start Date: Monday\nEnd Date: Friday\nStart Date: Sunday\nEnd Date: Monday\n",
        "10:02:11 Connection Error: refused\n10:02:12 Retry Failed: twice\n",
    ]);
}

#[test]
fn headings_of_further_languages_are_read() {
    check_texts(&[
        "الاسم الكامل,تاريخ الميلاد\n«PERSON ليلى حداد»,«DATE_OF_BIRTH 1981-04-12»\n",
        "שם פרטי,שם משפחה,תאריך לידה\n«PERSON נועה»,«PERSON לוי»,«DATE_OF_BIRTH 1981-04-12»\n",
        "पूरा नाम,जन्म तिथि\n«PERSON आशा वर्मा»,«DATE_OF_BIRTH 1981-04-12»\n",
        "Họ và tên,Ngày sinh,Số điện thoại\n«PERSON Trần Thị Mai»,«DATE_OF_BIRTH 12/04/1981»,«PHONE_NUMBER 0912345678»\n",
        "Nama Lengkap,Tanggal Lahir,Alamat\n«PERSON Siti Rahayu»,«DATE_OF_BIRTH 12-04-1981»,«LOCATION Jl. Melati 5»\n",
        "PERNR;VORNA;NACHN\n17;«PERSON Hedra»;«PERSON Angove»\n",
    ]);
}

#[test]
fn a_header_is_no_row_of_names() {
    check_texts(&[
        "| Who | Role | Phone |\n|---|---|---|\n| «PERSON John Smith» | Cook | «PHONE_NUMBER 07700 900121» |\n\
         | «PERSON Mary Jones» | Driver | «PHONE_NUMBER 07700 900122» |\n| «PERSON Ann Bell» | Nurse | «PHONE_NUMBER 07700 900124» |\n",
        "| Who | Role | Mobile |\n|:--|--:|---|\n| «PERSON Hedra Angove» | SRE | «PHONE_NUMBER 07700 900123» |\n| «PERSON Jowan Trew» | DBA | «PHONE_NUMBER 07700 900456» |\n",
        "Student,ID,Quiz 1\n«PERSON John Smith»,4411,8\n«PERSON Mary Jones»,4412,7\n",
    ]);
}

#[test]
fn a_surname_alone_counts_under_patient_in_a_persons_record() {
    check_texts(&[
        "Patient,DOB,Ward\n«PERSON Trew»,«DATE_OF_BIRTH 1981-02-03»,4B\n«PERSON Nance»,«DATE_OF_BIRTH 1971-02-03»,2A\n",
        "email,Guest,Patient\n«EMAIL_ADDRESS a@post.example»,No,Inpatient\n«EMAIL_ADDRESS b@post.example»,Yes,Active\n",
        "Customer,Total\nInitech,12\nGlobex,14\n",
    ]);
}

#[test]
fn a_size_and_a_help_text_are_no_numbers() {
    check_texts(&[
        "import os\n\nWIDTHS = {\"first_name\": 120, \"dob\": 110, \"phone\": 100}\nprint(WIDTHS)\n",
        "phone: We'll text you a 6-digit code\n",
    ]);
}

#[test]
fn households_and_houses_without_a_number_count_in_their_columns() {
    check_texts(&[
        "Name,Address\n«PERSON The Vosper Family»,«LOCATION 1 Fore St»\n«PERSON Mr & Mrs Uren»,«LOCATION 2 Fore St»\n«PERSON Hedra Trew»,«LOCATION 3 Fore St»\n",
        "Email,Where should we send it?\n«EMAIL_ADDRESS c@post.example»,\"«LOCATION Rose Cottage, Zennor TR26 3BY»\"\n",
    ]);
}

#[test]
fn a_cell_too_many_exposes_no_name() {
    check_texts(&[
        "id,first_name,last_name,email\n1,«PERSON Ann»,«PERSON Trew»,«EMAIL_ADDRESS a@post.example»\n2,«PERSON Mary»,«PERSON Jo»,«PERSON Uren»,«EMAIL_ADDRESS c@post.example»\n",
        "email,first_name,last_name\n«EMAIL_ADDRESS a@post.example»,«PERSON Ann»,«PERSON Trew»\n«EMAIL_ADDRESS e@post.example»,,«PERSON Cy»,«PERSON Vosper»\n",
    ]);
}

#[test]
fn abbreviated_labels_and_a_guests_address_are_read() {
    check_texts(&[
        "Soc. Sec. No.,Soc Sec #,Driver Lic #\n«US_SSN 536904388»,«US_SSN 536904387»,«US_DRIVER_LICENSE D1234567»\n",
        "DOB,Lic. No,Vers.-Nr.\n«DATE_OF_BIRTH 1980-01-02»,«US_DRIVER_LICENSE D12345678»,«HEALTH_INSURANCE_ID A123456789»\n",
        "Sort code: 20-00-00\nA/C No: «US_BANK_NUMBER 66778899»\n",
        "N.I. Number: «UK_NINO JG 10 37 59 A»\n",
        "Guest «EMAIL_ADDRESS ebrel.jewell_post.example#EXT#@corp.example» was added",
        "const classes = { firstName: \"col-span-2\", lastName: \"col-md-6\" };\n",
    ]);
}

#[test]
fn a_phone_number_takes_neither_the_next_number_nor_a_bracket() {
    check_texts(&[
        "missed call from «PHONE_NUMBER +44 113 496 0060» 10:30",
        "missed call from «PHONE_NUMBER +49 30 901820» 9:05",
        "missed call from «PHONE_NUMBER 020 7946 0958» 9:05",
        "call to «PHONE_NUMBER +44 (0)113 496 0060» 12 min",
        "Ring us («PHONE_NUMBER +44 113 496 0777») or (at «PHONE_NUMBER +441134960778»).",
        "«PHONE_NUMBER (+44) 113 496 0777» and «PHONE_NUMBER +44 20 7946 09581»",
    ]);
}

#[test]
fn an_apostrophe_of_mysql_hides_no_name() {
    check_texts(&[
        "UPDATE people SET last_name='«PERSON O\\'Brien»' WHERE id=3;\nDELETE FROM people WHERE last_name='«PERSON D\\'Arcy»';\n",
    ]);
}

#[test]
fn a_column_of_addresses_under_an_unknown_heading_is_judged_as_a_whole() {
    check_texts(&[
        "email,Q7\n«EMAIL_ADDRESS a7@post.example»,«LOCATION 12 Fore St»\n«EMAIL_ADDRESS b8@post.example»,«LOCATION 9 Mill Hill»\n\
         «EMAIL_ADDRESS c9@post.example»,«LOCATION 4 Ash Road»\n",
        "email,Where should we send your prize?\n«EMAIL_ADDRESS a7@post.example»,«LOCATION 9 Mill Hill»\n",
        "email,Q7\n«EMAIL_ADDRESS a7@post.example»,2 Blue Lamps\n«EMAIL_ADDRESS b8@post.example»,3 Oak Tables\n",
    ]);
}

#[test]
fn a_width_or_a_model_is_no_phone_number() {
    check_texts(&[
        "breakpoints:\n  phone: 480px\n  tablet: 768px\n",
        "device,phone\n1,Galaxy S24\n2,iPhone 15 Pro\n",
        "office:\n  phone: «PHONE_NUMBER ext. 42»\n",
    ]);
}

#[test]
fn the_lone_name_in_the_answer_to_a_look_up_is_a_persons() {
    let detector = Detector::builtin().for_look_up();
    let texts = [
        "[{'name': '«PERSON Ysolde Penhale»'}]",
        "[{'city': '«LOCATION Truro»'}]",
        "[{'name': 'Heron Lamp', 'price': 12}]",
        "[{'name': 'Quiet Harbour'}, {'name': 'Winter Sale'}]",
    ];
    check_marked(&texts, |text| {
        masked(text.as_bytes(), &detector.scan_text(text, &Hints::default()).unwrap())
    });
}

#[test]
fn a_mail_in_quoted_printable_is_read_with_its_letters() {
    let head = "Subject: x\nContent-Transfer-Encoding: quoted-printable\n\n";
    let bodies = [
        "Vorname: «PERSON J=FCrgen»\nNachname: «PERSON M=FCller»\nAdresse: «LOCATION Lindenstra=DFe 8a, 37073 G=F6ttingen»\n",
        "Vorname: «PERSON Ren=E9»\nNachname: «PERSON =D6zdemir»\n",
        "Regards\n«PERSON Helga M=C3=BCller»\n«LOCATION Lindenstra=C3=9Fe 8a»\n«LOCATION 37073 G=C3=B6ttingen»\n",
        "Regards\n«PERSON Helga M=FCller»\n«LOCATION Lindenstra=DFe 8a»\n«LOCATION 37073 G=F6ttingen»\n",
    ];
    for body in bodies {
        check_texts(&[&format!("{head}{body}")]);
    }
    check_texts(&["status=E1 password=«PASSWORD F3abq71x»\n"]);
}

#[test]
fn the_word_password_is_one_in_a_column_of_passwords() {
    check_texts(&[
        "username,password\nann,«PASSWORD Xk29!fjw»\nbob,«PASSWORD password»\ncy,«PASSWORD Lp02zRt7»\n",
        "labels:\n  password: Password\n",
    ]);
}

#[test]
fn a_contacts_relation_has_a_name() {
    check_texts(&[
        "E-mail 1 - Value,Relation 1 - Label,Relation 1 - Value\n«EMAIL_ADDRESS o7@post.example»,Spouse,«PERSON Denzil Penhale»\n",
    ]);
}

#[test]
fn bytes_under_a_secrets_key_are_one_also_with_a_space() {
    check_texts(&[
        r"[{'id': 1, 'api_key': b'«SECRET \xbb \x0b\t\xe9\x99qK»', 'pw_hash': b'«PASSWORD \x12a \xf0zz»'}]",
    ]);
}

#[test]
fn the_name_below_a_street_is_the_streets() {
    check_texts(&[
        "{'email': '«EMAIL_ADDRESS o7@post.example»', 'street': {'name': '«LOCATION Broadway»'}}",
        "street:\n  name: «LOCATION Mill Lane»\n",
    ]);
}

#[test]
fn a_name_may_have_lost_a_letter_to_its_files_character_set() {
    check_texts(&[
        "Name,Email\r\n«PERSON Tomasz Wi?niewski»,«EMAIL_ADDRESS a1@post.example»\r\n",
        "Name,Email\r\n«PERSON ?ukasz Kowalski»,«EMAIL_ADDRESS a1@post.example»\r\n",
    ]);
}

#[test]
fn a_literal_that_is_a_word_of_its_key_is_a_label() {
    check_texts(&["const headings = { firstName: 'First', lastName: 'Last' };\nexport default headings;\n"]);
}

#[test]
fn a_name_of_one_column_speaks_for_another_that_has_it() {
    check_texts(&[
        "Week,On call,Backup,Phone\n1,«PERSON Yevgenia Strakhova»,«PERSON Olumide Fashola»,«PHONE_NUMBER 07700 900123»\n\
         2,«PERSON Olumide Fashola»,«PERSON Peter Clarke»,«PHONE_NUMBER 07700 900456»\n",
    ]);
}

#[test]
fn a_line_with_a_streets_form_is_an_address_below_any_key() {
    check_texts(&[
        "email: «EMAIL_ADDRESS rp@post.example»\nhome:\n  line1: «LOCATION 5 Quay Street»\n  town: «LOCATION Galway»\n",
    ]);
}

#[test]
fn a_column_of_names_in_lower_case_is_found_by_its_given_names() {
    check_texts(&[
        "id,name,dept\n1,«PERSON john smith»,IT\n2,«PERSON mary jones»,HR\n3,«PERSON tavish moncur»,IT\n",
        "id,name,dept\n1,paper towels,IT\n2,toner black,HR\n3,office chair,IT\n",
        "Attendees: «PERSON Ingrid Falkenrath»\nApologies: «PERSON Tavish Moncur»\n",
        "Apologies: none\n",
    ]);
}

#[test]
fn a_column_of_common_names_needs_no_known_heading() {
    check_texts(&[
        "Date,Rep\n2026-12-01,«PERSON Sarah Jones»\n2026-12-02,«PERSON David Smith»\n2026-12-03,«PERSON Tavish Moncur»\n",
        "Date\tEarly\tLate\n2026-12-01\t«PERSON Sarah Jones»\t«PERSON Thomas Miller»\n2026-12-02\t«PERSON David Smith»\t«PERSON Emma Brown»\n",
        "Date,Film\n2026-12-01,Annie Hall\n2026-12-02,Blade Runner\n2026-12-03,Brief Encounter\n",
    ]);
}

#[test]
fn a_words_letter_case_and_a_hyphen_dont_free_a_part_of_a_name() {
    check_texts(&[
        "full_name,note\n«PERSON INGEBORG FALKENRATH»,Mrs «PERSON Falkenrath» called; «PERSON Ingeborg» is away\n",
        "full_name,note\n«PERSON Ingeborg Falkenrath»,ask «PERSON FALKENRATH» today\n",
        "full_name,note\n«PERSON Ingeborg Falkenrath-Quarrie»,Mrs «PERSON Falkenrath» called\n",
    ]);
}

#[test]
fn the_head_of_a_cv_is_found() {
    check_texts(&[
        "# «PERSON Sarah Quarrie»\n\n«LOCATION 14 Mill Lane, Exeter EX4 3AB» | «PHONE_NUMBER 07700 900123» | «EMAIL_ADDRESS sq7@post.example»\n",
        "## «PERSON Sarah Quarrie»\r\n\r\n«LOCATION 14 Mill Lane, Exeter EX4 3AB»\r\n",
        "# Head Office\n\n14 Mill Lane, Exeter EX4 3AB\n",
    ]);
}

#[test]
fn numbers_are_judged_by_their_person_and_their_column() {
    check_texts(&[
        "Name,Sort code,Account,Amount\n«PERSON Sarah Quarrie»,20-00-00,«US_BANK_NUMBER 55779911»,3100.00\n",
        "Name,Email,Best number to reach you\n«PERSON Sarah Quarrie»,«EMAIL_ADDRESS a@post.example»,«PHONE_NUMBER 07700900123»\n\
         «PERSON Thomas Okoro»,«EMAIL_ADDRESS b@post.example»,«PHONE_NUMBER 7700900456»\n",
        "WLAN-Schlüssel: «PASSWORD Xy7kqp20zAb»\n",
    ]);
}

#[test]
fn a_device_and_a_name_service_are_no_keys_or_values() {
    check_texts(&[
        "Name,User Email,Join Time\n«PERSON Sarah Quarrie»,«EMAIL_ADDRESS sq@post.example»,10:00\n«PERSON Wendeline's iPhone»,,10:02\n",
        "passwd:         files systemd\ngroup:          files systemd\n",
    ]);
}

#[test]
fn a_column_that_asks_for_addresses_is_judged_as_a_whole() {
    check_texts(&[
        "Email,Where do you live?\n«EMAIL_ADDRESS re@post.example»,«LOCATION 12 Kiln Row Leeds»\n\
         «EMAIL_ADDRESS of@post.example»,«LOCATION Flat 3 Dock St Hull»\n«EMAIL_ADDRESS pg@post.example»,«LOCATION 4 Mill Lane York»\n",
    ]);
}

#[test]
fn short_headings_of_old_databases_are_keys() {
    check_texts(&[
        "hphone,mobno,dtBirth\n«PHONE_NUMBER 8145550144»,«PHONE_NUMBER 8145550150»,«DATE_OF_BIRTH 1982-02-03»\n",
        "contact_name,note\n«PERSON Accounts Payable»,see Accounts for what is Payable\n",
    ]);
}

#[test]
fn the_halves_of_a_name_are_found_after_any_prefix() {
    check_texts(&[
        "emp_first,emp_last,email\n«PERSON John»,«PERSON Smith»,«EMAIL_ADDRESS e1@corp.example»\n",
        "PAT_LAST,PAT_FIRST,DOB\n«PERSON SMITH»,«PERSON JOHN»,«DATE_OF_BIRTH 1945-03-02»\n",
        "seen_last,plan_first,email\nMonday,Gold,«EMAIL_ADDRESS e1@corp.example»\n",
    ]);
}

#[test]
fn no_name_stays_in_a_column_or_a_table_of_people() {
    check_texts(&[
        "Volunteer,Phone\n«PERSON Oliver Smith»,«PHONE_NUMBER 07700 900001»\n«PERSON Emma Jones»,«PHONE_NUMBER 07700 900002»\n\
         «PERSON Anna Bank»,«PHONE_NUMBER 07700 900007»\n",
        "Room,Mon,Tue\nA,«PERSON Sarah Jones»,«PERSON David Miller»\nB,«PERSON Tom Baker»,OFF\n",
        "1002;Herr;«PERSON Uwe»;«PERSON Kowalczyk»;«DATE_OF_BIRTH 19.12.1958»;«LOCATION Ringstr. 71»\n",
    ]);
}

#[test]
fn keys_are_known_in_other_languages_and_with_lost_letters() {
    check_texts(&[
        "Nom;Num\u{fffd}ro de s\u{fffd}curit\u{fffd} sociale\n«PERSON Durand»;«FR_NIR 285033523804211»\n",
        "API-Schlüssel: «SECRET Xy7kqp20zAb81Lq»\nclé_api: «SECRET Hq82mmZp0aa1Kx7»\n",
    ]);
}

#[test]
fn an_address_is_found_amid_a_cvs_details_and_a_postcode_in_any_column() {
    check_texts(&[
        "# «PERSON John Smith»\n\nSenior Engineer · «LOCATION 22 Canal St, Manchester M1 3HE» · «EMAIL_ADDRESS js@post.example»\n",
        "Email,Where\n«EMAIL_ADDRESS a@post.example»,«LOCATION PL30 4PP»\n«EMAIL_ADDRESS b@post.example»,«LOCATION BA1 1AA»\n",
    ]);
}

#[test]
fn json_that_a_query_builds_is_read_by_its_own_keys() {
    check_texts(&[
        r#"[{"json_group_array(json_object('email',email,'address',address))": '[{"email":"«EMAIL_ADDRESS up@post.example»","address":"«LOCATION 4 Park Row, Bath»"}]'}]"#,
    ]);
}

#[test]
fn one_line_needs_no_line_break() {
    check_texts(&[
        "«PERSON Tobias»,«PERSON Renner»,«DATE_OF_BIRTH 1979-11-21»,fine",
        "1002;Herr;«PERSON Uwe»;«PERSON Kowalczyk»;«DATE_OF_BIRTH 19.12.1958»;«LOCATION Ringstr. 71»",
        "INSERT INTO t VALUES (1,'«PERSON Jowan»','«PERSON Nance»','«DATE_OF_BIRTH 1981-04-12»');",
        "Last name: . . . . . . «PERSON Lovelace»",
        "redis-cli HSET user:1 last_name '«PERSON de Vries»'",
        "Rome, Paris, London in 1999",
    ]);
}

#[test]
fn a_password_or_a_phone_number_may_stand_beside_an_address() {
    check_texts(&[
        "Netflix - «EMAIL_ADDRESS tav@example.org» - «PASSWORD Sunfl0wer22»",
        "Madrid · «PHONE_NUMBER 612 345 678» · «EMAIL_ADDRESS xa@example.org»",
        "«EMAIL_ADDRESS xa@example.org» • «PHONE_NUMBER 612 345 678»\n",
        "«EMAIL_ADDRESS xa@example.org» · 12 500 points",
    ]);
}
