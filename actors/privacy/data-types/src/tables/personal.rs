//! Contact, payment, device and health data.
//! Names were checked against Presidio's entities, where it has the type.

use aesp_values::{captions, checksums, couples, given_names, ldif, places, plausible, postal};

use super::{CARD, CARD_DETAIL, CONTACT, HEALTH, IDENTIFIER, PERSONAL, words::PERSONS};
use crate::rule::{Row, row};

const PHONE: Row = row("PHONE_NUMBER", "a phone number", CONTACT);
const PERSON: Row = row("PERSON", "a person's name", PERSONAL);
const LOCATION: Row = row("LOCATION", "a postal address", PERSONAL);
const BIRTH: Row = row("DATE_OF_BIRTH", "a date of birth", PERSONAL);
const CRYPTO: Row = row("CRYPTO", "the address of a cryptocurrency wallet", PERSONAL);
/// Letters and digits in no fixed form.
pub(super) const ANY_NUMBER: &str =
    r"\b(?:[A-Z]{1,4}[ -]?)?[A-Z]*\d[A-Z0-9]*(?:[-.][A-Z0-9]+)*(?: \d{2,}[A-Z]?\b)*(?: / \d{3,4}\b)?";

/// A date with its year, in digits or with an English month.
pub(crate) const WRITTEN_DATE: &str = r"(?i)\b(?:\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/.]\d\d?[-/.](?:\d{4}|\d\d)|\d\d?(?:st|nd|rd|th|\.)?(?: of)?[ -](?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[.,]?[ -]\d{4}|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\.? \d\d?(?:st|nd|rd|th)?,? \d{4})";

pub(super) fn is_long(value: &str) -> bool {
    value.len() <= 32
        && checksums::digits(value).len() >= 3
        && value.len() >= 5
        && !plausible::is_date(value)
        // The object identifier of whoever issued a number.
        && !value.starts_with("2.16.840.")
        && !plausible::is_package_version(value)
}

#[rustfmt::skip]
pub(super) static ROWS: &[Row] = &[
    // Found at its `@` in `addresses`. The field also takes addresses without a top-level domain.
    row("EMAIL_ADDRESS", "a mail address", CONTACT)
        // Source: RFC 5322 §3.2.3. A sign at the start is a quote or a variable's, and `}` or `*` at the end a template's or a mask's.
        .shape(r"^[\w.+-](?:[\w.!#$%&'*+/=?^`{|}~-]*[\w.!#$%&'+/=?^`|~-])?@[\w.-]+")
        .fields("email|email address|email address1|email address2|email address3|mail")
        .examples(&["Write to «ada.b+x@mail.example.org».", "?to=«ada%40example.org»&x=1", "email: «ada@intranet»", "«josé@müller.example»",
            "a@b", "icon@2x.png", "left-pad@1.3.0", "git@git.example:team/repo.git", "a***@example.org"]),
    PHONE.alone(0.8, r"(?:\+1[ .-]?\(?\d{3}\)?[ .-]?\d{3}[ .-]?\d{4}|(?:\(\+[1-9]\d{0,3}\)|\+[1-9]\d{0,16})(?:[ .-]?\(\d{1,5}\) ?\d{1,10})?(?:[ .-]\d{1,12}){0,7}|00[1-9]\d{0,2}(?:[ -]\d{2,8}){2,5})(?: ?(?:x|ext\.? ?)\d{1,6})?")
        .check(plausible::international_phone)
        .examples(&["«+44 (0)20 7946 0958»", "«+14155550132»", "«+1 415 555 0132» 24 hours", "«0049 30 901820»", "+0200", "+999 1234 5678", "+48.856613"]),
    PHONE.alone(0.6, r"(?:1[ .-])?(?:\(\d{3}\) ?\d{3}[ .-]?\d{4}|\d{3}-\d{3}-\d{4}|[2-9]\d\d [2-9]\d\d \d{4}|\d{3}\.\d{3}\.\d{4})(?: ?(?:x|ext\.? ?)\d{1,6})?").check(plausible::phone)
        .examples(&["«(415) 555-0132»", "«415.555.0132 ext. 12»", "000-000-0000", "415-555-0132-77"]),
    PHONE.alone(0.45, r"\(\d{2,5}\) ?-?\d{2,5}(?:[ -]\d{2,4}){1,3}|\(0\d{3,4}\) ?\d{5,7}|0[1-9]\d{0,3}(?:[ -]\d{2,8}){1,4}|0[1-9](?:\.\d\d){4}").check(plausible::national_phone)
        .examples(&["«020 7946 0958»", "«06 39 98 12 34»", "«(02) 5550 1234»", "«(01872) 496012»", "01-02-2024 10", "02134-1234", "(2019) 12-34"]),
    PHONE.shape(r"\+?(?:\(\+?\d{1,5}\)[ .-]?)?\d{1,15}(?:[ ./-]?\(\d{1,5}\) ?\d{1,10})?(?:[ ./-]\d{1,10}){0,6}(?: ?(?:x|ext\.? ?)\d{1,6})?").check(plausible::phone)
        .context("phone|phones|telephone|tel|mobile|cell|cellphone|fax|call me|call us|call him|call her|call them|call on|call at|calling|dial|text me|reach me|reach you|\
            my number|emergency contact|next of kin|sms|whatsapp|hotline|landline|voicemail|telefon|teléfono|téléphone|telefone|telefono|\
            mob|mobil|handy|telefax|durchwahl|rufnummer|tél|móvil|celular|cellulare|telefoon|mobiel")
        .fields("iphone|mobile|cell|tel|fax|pager|landline|msisdn|whatsapp|contact number|contact no|name and number|caller id|callback number|telno|telnr|mobileno|\
            from number|to number|caller number|calling number|called number|dialled number|dialed number|dial number|wa id|sms number|mob|ph nbr|ph nr|ph no|ph num|phn num|phn no|phn nbr|phone day|hm phn|wk phn|home phn|work phn|cell phn|hm ph|wk ph|home ph|work ph|cell ph|mobile ph|bus ph")
        .examples(&["Call me on «5550 1234».", "«555 0132» (mobile)", "Mobil «0171/5550124»", "cell=«4155550132»", "phone bought 2024-01-15", "'phone': None, 'order': 12345678"]),
    PHONE.shape(r"0[1-9]\d{1,4} / \d{2,8}(?:[ -]\d{1,4}){0,3}").check(plausible::phone).context("phone|telephone|tel|mobile|mobil|fax|telefon|telefax")
        .examples(&["Tel. «0171 / 555 01 23»", "Tel.: «0171 / 555 01 23»", "Fax «030 / 123 456 79»", "page 030 / 123 456 79"]),
    // After these words only a number of the usual length counts.
    PHONE.shape(r"[2-9]\d{9}|0[1-9]\d{8,9}").check(plausible::phone).context("call|ring|contact").examples(&["Please call «4155550132».", "call 1705314600"]),
    PHONE.shape(r"^[+(]*\d[\d ()./-]{2,24}\d(?: ?(?:x|ext\.? ?)\d{1,6})?").fields("phone|telephone|cellphone|mobilephone|phoneno|hphone|wphone|cphone|mphone|bphone|mobno|mobileno|telno|cellno")
        .examples(&["home_phone: «62889»", "phone: 12"]),
    // A signature's labels.
    PHONE.at("m: 0|t: 0").alone(0.6, r"[MT]: (?<v>0[1-9]\d{9})(?<r>[^\d]|$)").examples(&["M: «07700900127»\nT: «01872496012»", "T: 0170531460012"]),
    // WhatsApp repeats a card's number in a parameter.
    PHONE.at("wa.me/").alone(0.8, r"wa\.me/(?<v>\d{8,15})(?<r>)").examples(&["https://wa.me/«447700900123»"]),
    PHONE.at("waid=").alone(0.8, r"waid=(?<v>\d{8,15})(?<r>)").examples(&["TEL;waid=«491715559876»"]),
    // These also have names, of people and of functions.
    PHONE.check(|value| plausible::is_digits(value) && value.len() >= 10 && plausible::phone(value)).fields("caller|callee")
        .examples(&["caller: «07700900444»", "callee: main"]),
    // Alone it also measures acidity.
    PHONE.check(|value| plausible::phone(value) && !value.contains(char::is_alphabetic)).fields("ph").weak_fields("phn").examples(&["Ph: «4155550132»", "ph: 7.4"]),
    PERSON.check(couples::name_or_couple).weak_fields("name|display name|fore|sur|first|last|middle|given|family|cn|common name|fname|fn|ln|nickname|known as|aka|former name|previous name|second name|card name|from name|to name|bcc name")
        .fields("first name|last name|middle name|given name|christian name|family name|surname|forename|maiden name|legal name|real name|preferred name|\
            lname|mname|pt name|name first|name last|name middle|last name prev|name on card|additional name|ename|cust fnm|cust lnm|emp fnm|emp lnm|first nm|first nme|frst nm|fst nm|gvn nm|last nm|last nme|lst nm|middle nm|mid nm|nachn|file as|gecos|ship name|credit card name|cc name|unstructured name")
        .examples(&["firstName: «Ada»", "customer_name='«Ada de Byron»'", "Name: «Ada Byron»\nBorn: 1815", "file_name: Report", "first_name: None"]),
    PERSON.check(couples::name_not_path).fields("full name").examples(&["full_name: «Ann & Bob Polglase»", "full_name: Acme/Hello-World"]),
    // The blocks of FactoryBot and RSpec.
    PERSON.at("first_name { |last_name { |first_name) { |last_name) { ").check(plausible::capitalised_name)
        .alone(0.8, r#"(?:first|last)_name\)? \{ "(?<v>[^"{\n]{2,64})(?<r>" \})"#).examples(&["last_name { \"«Penhallow»\" }", "last_name { Faker::Name.last_name }"]),
    // The other party of a booking in SWIFT's MT940, as German banks structure its field 86.
    PERSON.at("?32").alone(0.8, r"\?32(?<v>[^?\r\n\\]{5,27})(?<r>)").check(|name| plausible::full_name(name) && !places::names_place(name))
        .examples(&[":86:177?20Miete?32«Hildrun Pfannenstiel»?34997", ":86:177?32Stadtwerke Ulm GmbH?34997"]),
    // A passport's machine-readable zone. Source: ICAO 9303, part 4.
    PERSON.at("p<").alone(0.9, r"P<[A-Z<]{3}(?<v>[A-Z]+(?:<[A-Z]+)*<<[A-Z]+(?:<[A-Z]+)*)(?<r>)").check(|name| name.len() > "A<<B".len())
        .examples(&["P<GBR«TREW<<ANN<MARIE»<<<<<<<<<<<<<<<<<<<<<<<<"]),
    // A passenger's document in a booking record.
    PERSON.at("docs ").alone(0.9, r"DOCS [A-Z\d]{2} HK\d[ /](?:[A-Z\d]{0,15}/){7}(?<v>[A-Z][A-Z -]{1,40}/[A-Z][A-Z -]{0,39}[A-Z])(?<r>)")
        .examples(&["SSR DOCS BA HK1 P/GBR/533812907/GBR/02NOV74/F/20JAN29/«TREW/ANN»/P1"]),
    PERSON.at("1 name ").alone(0.9, r"1 NAME (?<v>[^/\r\n\\]{0,64}/[^/\r\n\\]{1,64}/)(?<r>)").examples(&["0 @I1@ INDI\n1 NAME «Ann /Trew/»\n"]),
    // The distinguished name of an entry among a directory's people.
    PERSON.at("cn=").check(ldif::names_person)
        .alone(0.8, r"(?i:cn)=(?<v>(?:\\, ?|[^,\\\n=]){5,64})(?<r>,)(?: ?(?i:ou)=[^,\n=]+,){0,2} ?(?i:ou=(?:users|people|staff|employees|benutzer|mitarbeiter|sales|marketing|finance|accounting|hr|it|engineering|support|operations|legal|management))\b")
        .examples(&["dn: cn=«Ortrud Quandel»,ou=people,dc=x", "member: CN=«Tregear\\, Ortrud»,OU=Sales,OU=Users,DC=x", "CN=Domain Admins,OU=Users,DC=x",
            "Manager : CN=«Oriel Quandt»,OU=Sales,DC=x", "CN=Sales Managers,OU=Sales,DC=x", "CN=Cert Publishers,CN=Users,DC=x", "CN=Ortrud Quandel,OU=Groups,DC=x"]),
    // Active Directory's default container has its built-in groups too.
    PERSON.at("cn=").check(|name| ldif::names_person(name) && given_names::has_given_name(name))
        .alone(0.8, r"(?i:cn)=(?<v>(?:\\, ?|[^,\\\n=]){5,64})(?<r>,) ?(?i:cn=users)\b")
        .examples(&["member: CN=«Sarah Quandel»,CN=Users,DC=x", "CN=Cert Publishers,CN=Users,DC=x"]),
    // Programs also keep a file's name, a serial number or a driver's under these.
    PERSON.check(plausible::capitalised_name).fields("fname|sn|nickname|maiden|driver name|profile name")
        .examples(&["MAIDEN: «Byron»", "sn: «Byron»", "sn: ABCDEF", "fname='notes'", "fname='Notes.txt'", "driver_name: sqlite"]),
    // It more often has a title.
    PERSON.check(|name| couples::name_or_couple(name) && given_names::has_given_name(name)).weak_fields("salutation")
        .examples(&["phone: 555 0132\nsalutation: «John and Mary»\n", "phone: 555 0132\nsalutation: Mrs\n"]),
    // Also Portuguese, and a unit.
    PERSON.check(plausible::full_name).weak_fields("pt").examples(&["phone: 555 0132\nPt: «GORMLEY, UBBO»\n", "pt: Bom Dia"]),
    // Firms have partners too.
    PERSON.check(|name| plausible::full_name(name) && !places::names_place(name)).weak_fields("partner")
        .examples(&["phone: 555 0132\npartner: «Wystan Kell»\n", "phone: 555 0132\npartner: Northwind Traders\n"]),
    PERSON.check(couples::full_name_or_couple).fields(PERSONS).examples(&["Patient: «Ada Byron» came in", "To: «Ada Byron» <ada@example.org>", "author: ada", "owner: Example Corp"]),
    LOCATION.check(plausible::place).weak_fields("city|city nm|cty|cty nm|town|town nm|locality|suburb|village|hamlet|line1|line2|line3|line|house number|house no|house number or name|house name or number|house name|add1|add2|add3|add4|apartment|apt suite")
        .fields("street|street address|street name|address line|address line one|address line two|address line three|addr line|add line1|add line2|add line3|address ln|addr ln|adr line|adr ln|address1|address2|address3|addr1|addr2|addr3|po box|post office box|\
            home city|work city|business city|office city|other city|postal city|admin area2|ship city|post to city|recv city|po city|bill city|cust city|place of birth|city of birth|town of birth|birthplace|birth location|city state zip|city state zip code|city st zip|stras|address full|extended address")
        .examples(&["street: «12 St. John Road, Flat 3»", "city: Paris"]),
    LOCATION.check(plausible::street).fields("address|addresses|addr|adr").examples(&["Address: «12 Mill Lane, Leeds»", "address: 0x7ffe12"]),
    LOCATION.check(|value| plausible::street(value) && (value.contains(',') || plausible::has_digit(value))).fields("where do you live")
        .examples(&["id;Where do you live?\n1;«Rose Cottage, Hull»\n"]),
    // These may as well have a country, a building's name or a person.
    LOCATION.check(postal::has_house)
        .fields("residence|lives at|living at|resides at|residing at|deliver to|delivered to|ship to|shipped to|bill to|sold to")
        .examples(&["Lives at: «9 Mill Hill, Leeds»", "residence: France"]),
    LOCATION.at("ship to |ship it to |send it to |deliver to |deliver it to |live at |lives at |living at |resides at |residing at |resident at |moved to |address is |address to |wohnhaft in |wohnhaft: |wohnt in ").parts(postal::leading_address)
        .examples(&["Ship to «12 Fore Street, Truro, TR1 2AB» by Friday.", "I live at «9 Ash Road». Thanks", "He resides at «12 Fore Street».", "wohnhaft in «Lindenstraße 5, 10115 Berlin».", "moved to 12 Other Files"]),
    LOCATION.check(plausible::postcode).fields("zip|zip code|zip cd|zip postal|postal code|postal cd|postcode|postcode code|postal zone|p code|eircode|pstlz").examples(&["zip=«78750»", "zip: true"]),
    LOCATION.at("postcode is ").alone(0.8, r"(?i:postcode is) (?<v>[A-Z]{1,2}\d[A-Z\d]? ?\d[A-Z]{2})(?<r>)").examples(&["My postcode is «TR1 2AB».", "The postcode is wrong."]),
    // Pupils belong to houses too.
    LOCATION.check(|value| value.contains(' ') || plausible::has_digit(value)).weak_fields("house").examples(&["phone: 555 0132\nhouse: «Rose Cottage»\n"]),
    // A form's label may list more: `City, State, Zip`.
    LOCATION.check(postal::is_town_with_postcode).fields("zip|zip code").examples(&["City, State, Zip: «Dayton, OH 45402»", "zip: Not Known"]),
    // A program has routes too, and an atlas roads.
    LOCATION.check(|value| value.starts_with(char::is_uppercase) && value.contains(' ') && plausible::place(value)).weak_fields("road|route|thoroughfare|premise")
        .examples(&["phone: 555 0132\nroad: «Kiln Road»\n", "road: Kiln Road", "route: /home"]),
    // India's postcodes have six digits. Any other such code is a secret.
    LOCATION.check(|value| plausible::postcode(value) && checksums::digits(value).len() == 6).fields("pincode").examples(&["pincode=«560001»"]),
    // Alone they also mean an index and a title.
    LOCATION.check(plausible::postcode).weak_fields("индекс|індекс").examples(&["phone: 555 0132\nИндекс: «101000»\n", "Индекс: 101000"]),
    LOCATION.check(plausible::street).weak_fields("cím").examples(&["phone: 555 0132\nCím: «Fő utca 1»\n", "Cím: Egri csillagok"]),
    // Alone it identifies nobody, so it is a place and not a phone number.
    LOCATION.check(|value| (2..=5).contains(&value.len()) && checksums::digits(value).len() == value.len()).weak_fields("area code")
        .examples(&["phone: 555 0132\narea_code: «415»\n", "area_code: 415"]),
    // The code postal and the codice di avviamento postale, or else a code page and a limit.
    LOCATION.check(|value| value.len() == 5 && checksums::digits(value).len() == 5).fields("cp").weak_fields("cap").examples(&["CP: «75011»", "cp: 1252"]),
    BIRTH.shape(WRITTEN_DATE).check(|value| !captions::is_input_mask(value))
        .context("born|dob|d.o.b|date of birth|birth date|birthdate|birthday|geboren|geb|geburtsdatum|date de naissance|fecha de nacimiento")
        .examples(&["Ihr Sohn, geb. am «14.03.2019», gilt", "Ihr Geburtsdatum ist der «02.01.1981».", "born on «10 December 1815», died 1852-11-27", "Her birthday is «March 3rd, 1990»", "paid on 1990-04-05"]),
    BIRTH.at("docs ").alone(0.9, r"DOCS [A-Z\d]{2} HK\d[ /](?:[A-Z\d]{0,15}/){4}(?<v>\d\d[A-Z]{3}\d\d(?:\d\d)?)(?<r>/)")
        .examples(&["SSR DOCS BA HK1 P/GBR/533812907/GBR/«02NOV74»/F/20JAN29/TREW/ANN"]),
    BIRTH.at("1 birt").alone(0.9, r"1 BIRT\s{1,8}2 DATE (?<v>\d\d? [A-Z]{3} \d{4})(?<r>)").examples(&["1 BIRT\n2 DATE «14 MAR 1981»\n"]),
    // The readers of settings and logs take a call for code.
    BIRTH.shape(r"\b(?:19|20)\d\d, ?(?:1[0-2]|0?\d), ?[0-3]?\d").context("dob|birthdate|birthday|birth_date|date_of_birth|dateofbirth")
        .examples(&["saved birth_date=datetime.date(«1981, 12, 24») for 7", "paid=date(1981, 12, 24)"]),
    BIRTH.check(plausible::date).fields("dob|date of birth|birth date|birthday|bday|bdate|birth dt|dt birth|birth dte|brth dt|dob date|birth date time|date birth|born|born on|gbdat|date de naiss")
        .examples(&["dateOfBirth=«19900405»", "dob: unknown"]),
    BIRTH.check(plausible::is_date).weak_fields("birth|bd|naissance|nacimiento|nascita|nascimento|aniversário|anniversaire")
        .examples(&["phone: 555 0132\nbirth: «14/03/1981»\n", "Birth: 2024-01-15"]),
    BIRTH.check(plausible::date_part)
        .fields("birth day|birth month|birth year|day of birth|month of birth|year of birth|yob|dob day|dob month|dob year|birth date day|\
            birth date month|birth date year|birthday day|birthday month|birthday year|geburtsmonat|geburtsjahr")
        .examples(&["birth_year=«1980»", "birth_month=0"]),

    row("CREDIT_CARD", "the number of a payment card", CARD).check(checksums::card)
        .alone(0.9, r"\d{13,19}|\d{4}(?: \d{4}){3}(?: \d{3}\b)?|\d{4}(?:-\d{4}){3}(?:-\d{3})?|\d{4}(?: - \d{4}){3}|\d{4}[ -]\d{6}[ -]\d{4,5}")
        .examples(&["«4111 1111 1111 1111» 123", "«378282246310005»", "4111 1111 1111 1112", "0000000000000000", "0.4111111111111111", "order_id=4111111111111111"]),
    row("CREDIT_CARD", "", CARD).shape(r"\d{12,19}|\d{4}(?:[ .-]\d{4}){2,3}(?:[ .-]\d{1,3}\b)?|\d{4}(?: {2,4}\d{4}){3}|\d{4}[ -]\d{6}[ -]\d{4,5}").check(checksums::luhn)
        .named("card|cc|ccn|pan|maestro|visa|mastercard|amex").fields("card|creditcard|cc|ccn|pan|card id|cardno")
        .examples(&["my card is «501800000009»", "card_number=«4111111111111112»", "my card is 501800000008"]),
    // The first track of a magnetic stripe.
    row("CREDIT_CARD", "", CARD).at("%B").alone(0.9, r"%B(?<v>\d{13,19})\^(?<r>)").check(checksums::card).examples(&["%B«4539148803436467»^BYRON/ADA^2912101"]),
    row("CARD_SECURITY_CODE", "a card's security code", CARD_DETAIL).shape(r"\b\d{3,4}").named("cvv|cvc|cvv2|cvc2|card security code")
        .examples(&["CVV «123»", "cvc_check: 123"]),
    row("CARD_SECURITY_CODE", "", CARD_DETAIL).shape(r"\b\d{3,4}")
        .fields("csc|cvn|cvd|cv2|ccv|card verification code|card verification value|card verification number|kartenprüfnummer|cryptogramme visuel")
        .examples(&["CSC: «123»", "csc 123"]),
    row("CARD_EXPIRY", "a card's expiry date", CARD_DETAIL).shape(r"\b[01]\d ?[/-] ?(?:20)?\d\d")
        .fields("card expiry|card expiration|card exp|cc exp|card expiry date|card expiration date").examples(&["card_expiry: «12/28»", "expiry: 12/28"]),
    row("IBAN_CODE", "an IBAN", IDENTIFIER).check(checksums::iban).fields("iban")
        .alone(0.95, r"[A-Za-z]{2}\d\d(?:[A-Za-z0-9]{11,29}|(?:(?:[ -]|  )[A-Za-z0-9]{1,23}){2,8})").shape(r"[A-Za-z]{2}\d\d(?: ?[A-Za-z0-9]){11,29}")
        .examples(&["«DE89370400440532013000»", "«BE68 5390 0754 7034» from May", "DE89370400440532013001", "to «DE89 37040044 0532013000» today",
            "«ES91 2100 0418 45 0200051332»", "«FR76 30006 00001 12345678901 89»", "«gb29 nwbk 6016 1331 9268 19»"]),
    // An account in a statement of SWIFT's MT940, with its currency.
    row("IBAN_CODE", "", IDENTIFIER).at(":25:").alone(0.9, r":25:(?<v>[A-Z]{2}\d\d[A-Z0-9]{11,29})[A-Z]{3}\b(?<r>)").check(checksums::iban)
        .examples(&[":25:«NL91ABNA0417164300»EUR"]),
    // The other party of a booking, as German banks structure its field 86.
    row("IBAN_CODE", "", IDENTIFIER).at("?31|?38").alone(0.9, r"\?3[18](?<v>[A-Z]{2}\d\d[A-Z0-9]{11,29})(?<r>)").check(checksums::iban)
        .examples(&[":86:177?20Miete?31«DE02120300000000202051»?34997"]),
    row("US_BANK_NUMBER", "a bank account number", IDENTIFIER).shape(r"\d{6,17}").context("bank account|checking account|savings account|account number|acct")
        .fields("bank account|bank a c|bank acct|checking account|checking acct|savings account|savings acct|account number|account no|account num|acct number|acct no|acct num|account nbr|acct nbr|a c no|a c number|acc no|acc number|\
            counterparty account|beneficiary account|payee account")
        .weak_fields("acct|a c|konto|kto|compte|cuenta|conta|conto|rekening").examples(&["bank account «000123456789»", "account 123456789"]),
    // A British account after its sort code.
    row("US_BANK_NUMBER", "", IDENTIFIER).shape(r"\d\d-\d\d-\d\d[ ,/]{1,3}\d{8}").context("bank|account|sort code|pay|paid|transfer").fields("bank details|bank detail|account details")
        .examples(&["Bank: «20-00-00 12345678»", "Sort code / account: «20-00-00 / 12345678»", "built 27-01-02 12345678"]),
    row("US_BANK_NUMBER", "", IDENTIFIER).at("sort code")
        .alone(0.9, r"(?i:sort code)[:\s]{1,3}\d\d[- ]?\d\d[- ]?\d\d[,;.\s]{1,4}(?i:account|acc|a/c)[.:#\s]{1,3}(?<v>\d{8})(?<r>)\b")
        .examples(&["Sort code: 20-00-00\nA/C: «12345678»", "Sort code 20-00-00 Account «12345678»"]),
    row("US_BANK_NUMBER", "", IDENTIFIER).shape(r"\d{8,17}").context("to checking|to savings|a/c no|a/c number")
        .examples(&["Deposited to Checking «000483920117»", "My new a/c no. is «43829106».", "checking 48392011 files"]),
    // An account without an IBAN in ISO 20022.
    row("US_BANK_NUMBER", "", IDENTIFIER).at("<CdtrAcct>|<DbtrAcct>").alone(0.9, r"<[A-Za-z]{4}Acct>\s{0,40}<Id>\s{0,40}<Othr>\s{0,40}<Id>(?<v>\d{6,17})(?<r></)")
        .examples(&["<CdtrAcct><Id><Othr><Id>«43829105»</Id></Othr></Id></CdtrAcct>"]),
    // OFX on one line, whose tags don't close.
    row("US_BANK_NUMBER", "", IDENTIFIER).at("<ACCTID>").alone(0.9, r"<ACCTID>(?<v>\d{6,17})<[A-Z](?<r>)")
        .examples(&["<BANKACCTFROM><ACCTID>«884512009»<ACCTTYPE>CHECKING"]),
    row("ABA_ROUTING_NUMBER", "a US bank routing number", PERSONAL).shape(r"\d{9}").check(checksums::us_routing).named("routing|aba")
        .examples(&["routing number «110000000»", "routing 110000001"]),
    CRYPTO.alone(0.9, "bc1[02-9ac-hj-np-z]{39,59}").check(checksums::bech32)
        .examples(&["«bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4»", "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t5"]),
    CRYPTO.alone(0.9, "[13][1-9A-HJ-NP-Za-km-z]{25,33}").check(checksums::base58)
        .examples(&["«1A1zP1eP5QGefi2DMPTfTL5SLmv7DivfNa»", "1A1zP1eP5QGefi2DMPTfTL5SLmv7DivfNb"]),
    CRYPTO.alone(0.6, "0x[0-9a-fA-F]{40}").examples(&["«0x{h40}»", "0x{h64}"]),

    // IPv6, and MAC addresses with colons, are found in `addresses`.
    row("IP_ADDRESS", "an IP address", PERSONAL).alone(0.8, r"\d{1,3}(?:\.\d{1,3}){3}").check(plausible::ipv4)
        .examples(&["«203.0.113.7»:443", "[«2001:db8::8a2e:370:7334»]", "«10.0.0.1»-«10.0.0.9»", "127.0.0.1", "1.2.3.4.5", "300.1.1.1", "version: 1.2.3.4", "Chrome/120.0.0.0", "12:30:45", "a[1::2]"]),
    row("IP_ADDRESS", "", PERSONAL).shape(r"^\d{1,3}(?:\.\d{1,3}){3}").check(plausible::ipv4).fields("ip|ip address|ip addr|remote addr")
        .examples(&["client_ip=«2.5.4.3»", "the attribute 2.5.4.3"]),
    row("MAC_ADDRESS", "a MAC address", PERSONAL).alone(0.7, "[0-9A-F]{2}(?:-[0-9A-F]{2}){5}").check(|value| value.contains(char::is_alphabetic))
        .examples(&["«00:00:5e:00:53:af»", "«00-00-5E-00-53-AF»", "00:00:5e:00:53", "24-01-15-10-30-00"]),
    row("IMEI", "a mobile device's IMEI", PERSONAL).shape(r"\d\d[ -]?\d{6}[ -]?\d{6}[ -]?\d").check(checksums::luhn).named("imei")
        .examples(&["IMEI «490154203237518»", "IMEI 490154203237519"]),
    row("VIN", "a vehicle identification number", PERSONAL).shape("[A-HJ-NPR-Z0-9]{17}").named("vin|chassis")
        .check(|value| !value.starts_with(['1', '2', '3', '4', '5']) || checksums::vin(value))
        .examples(&["VIN «1M8GDM9AXKP042788»", "VIN 1M8GDM9A1KP042788"]),

    row("MEDICAL_RECORD_NUMBER", "a medical record number", HEALTH).shape(ANY_NUMBER).check(is_long).context("mrn|medical record|patient id|patient number")
        .fields("mrn|mrn id|med rec|patient acct|patient account|medical record|patient id|patient number|chart no|chart number|hospital no|hospital number|patient no")
        .examples(&["MRN «A-0048213»", "patient_id: 7"]),
    // A merge request's number is shorter.
    row("MEDICAL_RECORD_NUMBER", "", HEALTH).shape(ANY_NUMBER).check(|value| checksums::digits(value).len() >= 7).fields("mr no|mr number")
        .examples(&["MR No: «00448812»", "MR No: 12345"]),
    row("HEALTH_INSURANCE_ID", "a health insurance number", HEALTH).shape(ANY_NUMBER).check(is_long)
        .named("health insurance|health plan id|health plan number|insurance id|insurance member id|medicaid|medicaid id|health card|ehic|versichertennummer")
        .weak_fields("ins id|ins no|ins number|insurance number|insurance no|insurance num|insurance nr|insurance policy number|insurance policy no")
        .examples(&["insurance_id=«XYZ123456789»", "health insurance for 2025"]),
    // A number of digits alone is more likely a row's.
    row("HEALTH_INSURANCE_ID", "", HEALTH).shape(ANY_NUMBER).check(|value| is_long(value) && value.contains(char::is_alphabetic))
        .weak_fields("member id|subscriber id|policy number|policy no")
        .examples(&["dob: 1981-01-02\nmember_id: «W123456789»\n", "member_id: W123456789"]),
    row("US_MBI", "a Medicare beneficiary identifier", HEALTH)
        .alone(0.6, r"[1-9][AC-HJKMNP-RT-Y][AC-HJKMNP-RT-Y\d]\d-?[AC-HJKMNP-RT-Y][AC-HJKMNP-RT-Y\d]\d-?[AC-HJKMNP-RT-Y]{2}\d\d")
        .examples(&["«1EG4-TE5-MK73»", "1SG4-TE5-MK73"]),
    row("US_MBI", "", HEALTH).shape(ANY_NUMBER).check(is_long).fields("medicare id|medicare beneficiary id|mbi")
        .examples(&["Medicare ID: «1EG4-TE5-MK73»", "mbi: none"]),
    row("US_NPI", "a US national provider identifier", HEALTH).shape(r"[12]\d{9}").check(checksums::us_npi).named("npi|national provider")
        .examples(&["NPI «1234567893»", "NPI 1234567894"]),
    row("MEDICAL_LICENSE", "a DEA registration number", HEALTH).shape(r"[A-Z][A-Z9]\d{7}").check(checksums::us_dea).named("dea|medical license")
        .examples(&["DEA «AB1234563»", "DEA AB1234564"]),
    row("UK_NHS", "an NHS number", HEALTH).shape(r"\d{3}[ -]?\d{3}[ -]?\d{4}").check(checksums::uk_nhs).named("nhs")
        .examples(&["NHS number «943 476 5919»", "NHS 943 476 5918"]),
    row("AU_MEDICARE", "an Australian Medicare number", HEALTH).shape(r"[2-6]\d{3} ?\d{5} ?\d").check(checksums::au_medicare).named("medicare")
        .examples(&["Medicare «2123 45670 1»", "Medicare 2123 45671 1"]),
    row("BR_CNS", "a Brazilian health card number", HEALTH).shape(r"[12789]\d\d ?\d{4} ?\d{4} ?\d{4}").check(checksums::br_cns).named("cns|cartao sus")
        .examples(&["CNS «700 0000 0000 0005»", "CNS 700 0000 0000 0006"]),
];
