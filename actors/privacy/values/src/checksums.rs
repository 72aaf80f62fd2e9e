//! The check digits of identifiers. Each function takes a match of its type's pattern, with any separators.

use sha2::{Digest, Sha256};

/// Returns a text's digits, without its other characters.
pub fn digits(text: &str) -> Vec<u32> {
    text.chars().filter_map(|character| character.to_digit(10)).collect()
}

fn number(digits: &[u32]) -> u64 {
    digits.iter().fold(0, |number, digit| number * 10 + u64::from(*digit))
}

fn weighted(digits: &[u32], weights: impl IntoIterator<Item = u32>) -> u32 {
    digits.iter().zip(weights).map(|(digit, weight)| digit * weight).sum()
}

fn compact(text: &str) -> Vec<u8> {
    text.bytes().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_uppercase()).collect()
}

fn is_varied(digits: &[u32]) -> bool {
    digits.iter().any(|digit| *digit != digits[0])
}

fn ends_with(text: &str, letters: &[u8], index: u64) -> bool {
    compact(text).last() == Some(&letters[(index % letters.len() as u64) as usize])
}

fn luhn_of(digits: &[u32]) -> bool {
    let terms = digits.iter().rev().zip([1, 2].iter().cycle()).map(|(digit, factor)| digit * factor);
    is_varied(digits) && terms.map(|term| term / 10 + term % 10).sum::<u32>().is_multiple_of(10)
}

/// Source: ISO/IEC 7812-1, annex B.
pub fn luhn(text: &str) -> bool {
    luhn_of(&digits(text))
}

/// Also checks that a card network issues numbers of this beginning and length.
pub fn card(text: &str) -> bool {
    let digits = digits(text);
    let is_issued = matches!(
        (number(&digits[..4]), digits.len()),
        (4000..=4999, 13 | 16 | 19)
            | (2200..=2720 | 5000..=5899 | 8100..=8171 | 9792, 16)
            | (3400..=3499 | 3700..=3799 | 2131 | 1800, 15)
            | (3000..=3059 | 3095 | 3600..=3699 | 3800..=3999, 14 | 16)
            | (3500..=3599 | 6000..=6999, 16..=19)
    );
    is_issued && luhn_of(&digits)
}

/// The countries that have IBANs, by their length. Checked against release 101 of the IBAN registry, as python-stdnum 2.2 has it.
#[rustfmt::skip]
const IBAN_LENGTHS: [(usize, &str); 18] = [
    (15, "NO"), (16, "BE"), (18, "DK FI FK FO GL NL SD"), (19, "MK SI"), (20, "AT BA EE KZ LT LU MN XK"), (21, "CH HR LI LV"),
    (22, "BG BH CR DE GB GE IE ME RS VA"), (23, "AE GI IL IQ OM SO TL"), (24, "AD CZ ES MD PK RO SA SE SK TN VG"), (25, "LY PT ST"),
    (26, "IS TR"), (27, "BI DJ FR GR IT MC MR SM"), (28, "AL AZ BY CY DO GT HN HU LB NI PL SV"), (29, "BR EG PS QA UA"),
    (30, "JO KW MU YE"), (31, "MT SC"), (32, "LC"), (33, "RU"),
];

/// Source: ISO 13616, and its registry for the lengths.
pub fn iban(text: &str) -> bool {
    let iban = compact(text);
    let is_own = |countries: &str| countries.split(' ').any(|country| iban.starts_with(country.as_bytes()));
    let values = iban[4..].iter().chain(&iban[..4]).filter_map(|byte| char::from(*byte).to_digit(36));
    IBAN_LENGTHS.iter().any(|(length, countries)| *length == iban.len() && is_own(countries))
        && values.fold(0, |rest, value| (rest * if value < 10 { 10 } else { 100 } + value) % 97) == 1
}

/// Source: BIP 173 and BIP 350.
pub fn bech32(text: &str) -> bool {
    const GENERATOR: [u32; 5] = [0x3b6a_57b2, 0x2650_8e6d, 0x1ea1_19fa, 0x3d42_33dd, 0x2a14_62b3];
    let data = text[3..].chars().filter_map(|character| "qpzry9x8gf2tvdw0s3jn54khce6mua7l".find(character));
    let sum = [3, 3, 0, 2, 3].into_iter().chain(data).fold(1, |sum: u32, value| {
        let terms = GENERATOR.iter().enumerate().filter(|(bit, _)| sum >> (25 + bit) & 1 == 1);
        terms.fold((sum & 0x1ff_ffff) << 5 ^ value as u32, |sum, (_, term)| sum ^ term)
    });
    matches!(sum, 1 | 0x2bc8_30a3)
}

/// A Bitcoin address in Base58Check.
pub fn base58(text: &str) -> bool {
    let mut bytes = [0; 25];
    for character in text.chars() {
        let mut carry =
            "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".find(character).unwrap_or(0);
        for byte in bytes.iter_mut().rev() {
            carry += usize::from(*byte) * 58;
            *byte = carry as u8;
            carry >>= 8;
        }
    }
    Sha256::digest(Sha256::digest(&bytes[..21]))[..4] == bytes[21..]
}

/// Source: 49 CFR 565.15.
pub fn vin(text: &str) -> bool {
    let value =
        |character| "0123456789.ABCDEFGH..JKLMN.P.R..STUVWXYZ".find(character).unwrap_or(0) as u32 % 10;
    let values: Vec<_> = text.chars().map(value).collect();
    let sum = weighted(&values, [8, 7, 6, 5, 4, 3, 2, 10, 0, 9, 8, 7, 6, 5, 4, 3, 2]);
    text.as_bytes()[8] == b"0123456789X"[sum as usize % 11]
}

/// It has no check digit, but some areas, groups and serials are never issued.
pub fn us_ssn(text: &str) -> bool {
    let d = digits(text);
    !matches!(number(&d[..3]), 0 | 666 | 900..) && number(&d[3..5]) != 0 && number(&d[5..]) != 0
}

/// A US bank's routing number.
pub fn us_routing(text: &str) -> bool {
    weighted(&digits(text), [3, 7, 1].into_iter().cycle()).is_multiple_of(10)
}

/// A US National Provider Identifier.
pub fn us_npi(text: &str) -> bool {
    luhn(&format!("80840{text}"))
}

/// A registration with the US Drug Enforcement Administration.
pub fn us_dea(text: &str) -> bool {
    let d = digits(&text[2..]);
    weighted(&d, [1, 2, 1, 2, 1, 2]) % 10 == d[6]
}

/// A patient's number in the UK's National Health Service.
pub fn uk_nhs(text: &str) -> bool {
    let d = digits(text);
    is_varied(&d) && weighted(&d, (1..=10).rev()).is_multiple_of(11)
}

/// An Australian tax file number.
pub fn au_tfn(text: &str) -> bool {
    weighted(&digits(text), [1, 4, 3, 7, 5, 8, 6, 9, 10]).is_multiple_of(11)
}

/// An Australian Medicare card's number.
pub fn au_medicare(text: &str) -> bool {
    let d = digits(text);
    weighted(&d, [1, 3, 7, 9, 1, 3, 7, 9]) % 10 == d[8]
}

/// Verhoeff's scheme: a product in the dihedral group of order 10, of digits that are permuted once more at each position.
pub fn in_aadhaar(text: &str) -> bool {
    let permuted =
        |(at, digit)| (0..at).fold(digit, |digit: u32, _| [1, 5, 7, 6, 2, 8, 3, 0, 9, 4][digit as usize]);
    let product =
        |a: u32, b: u32| (if a < 5 { a + b } else { a + 10 - b }) % 5 + 5 * u32::from((a < 5) != (b < 5));
    digits(text).into_iter().rev().enumerate().map(permuted).fold(0, product) == 0
}

/// A Brazilian taxpayer's number.
pub fn br_cpf(text: &str) -> bool {
    let d = digits(text);
    is_varied(&d)
        && [9, 10].iter().all(|at| weighted(&d, (2..=at + 1).rev()) * 10 % 11 % 10 == d[*at as usize])
}

/// A Brazilian health card's number.
pub fn br_cns(text: &str) -> bool {
    weighted(&digits(text), (1..=15).rev()).is_multiple_of(11)
}

/// A code of Mexico's population register.
pub fn mx_curp(text: &str) -> bool {
    // Ñ stands between N and O.
    let values: Vec<_> =
        text.chars().filter_map(|sign| Some(sign.to_digit(36)? + u32::from(sign > 'N'))).collect();
    weighted(&values, (1..=18).rev()).is_multiple_of(10)
}

/// Also of a NIE, whose first letter counts as a digit.
pub fn es_nif(text: &str) -> bool {
    let first = "XYZ".find(&text[..1]).unwrap_or(0) as u64;
    ends_with(text, b"TRWAGMYFPDXBNJZSQVHLCKE", first * 10_000_000 + number(&digits(text)))
}

/// An Italian codice fiscale.
pub fn it_fiscal_code(text: &str) -> bool {
    const ODD: [u8; 26] =
        [1, 0, 5, 7, 9, 13, 15, 17, 19, 21, 2, 4, 18, 20, 11, 3, 6, 8, 12, 14, 16, 10, 22, 25, 24, 23];
    let values = text.bytes().take(15).map(|byte| byte - if byte.is_ascii_digit() { b'0' } else { b'A' });
    let terms =
        values.enumerate().map(|(at, value)| if at % 2 == 0 { ODD[usize::from(value)] } else { value });
    ends_with(text, b"ABCDEFGHIJKLMNOPQRSTUVWXYZ", terms.map(u64::from).sum())
}

/// A French social security number.
pub fn fr_nir(text: &str) -> bool {
    let d = digits(&text.replace("2A", "19").replace("2B", "18"));
    97 - number(&d[..13]) % 97 == number(&d[13..])
}

/// Source: ISO 7064, MOD 11,10.
pub fn de_tax_id(text: &str) -> bool {
    digits(text).iter().fold(5, |sum, digit| ((if sum == 0 { 10 } else { sum }) * 2 % 11 + digit) % 10) == 1
}

/// A Dutch citizen service number.
pub fn nl_bsn(text: &str) -> bool {
    let d = digits(text);
    is_varied(&d) && weighted(&d, (2..=9).rev()) % 11 == d[8]
}

/// A number of Belgium's national register.
pub fn be_national_number(text: &str) -> bool {
    let d = digits(text);
    [0, 2_000_000_000].iter().any(|century| 97 - (century + number(&d[..9])) % 97 == number(&d[9..]))
}

/// A number of Poland's population register.
pub fn pl_pesel(text: &str) -> bool {
    weighted(&digits(text), [1, 3, 7, 9, 1, 3, 7, 9, 1, 3, 1]).is_multiple_of(10)
}

/// A Swedish personal identity number.
pub fn se_personnummer(text: &str) -> bool {
    let d = digits(text);
    luhn_of(&d[d.len() - 10..])
}

/// A Finnish henkilötunnus.
pub fn fi_identity_code(text: &str) -> bool {
    ends_with(text, b"0123456789ABCDEFHJKLMNPRSTUVWXY", number(&digits(text)[..9]))
}

/// A Norwegian fødselsnummer.
pub fn no_birth_number(text: &str) -> bool {
    let d = digits(text);
    let sums =
        [weighted(&d, [3, 7, 6, 1, 8, 9, 4, 5, 2, 1]), weighted(&d, [5, 4, 3, 2, 7, 6, 5, 4, 3, 2, 1])];
    sums.iter().all(|sum| sum.is_multiple_of(11))
}

/// A Portuguese taxpayer's number.
pub fn pt_nif(text: &str) -> bool {
    let d = digits(text);
    weighted(&d, (2..=9).rev()) * 10 % 11 % 10 == d[8]
}

/// An Irish Personal Public Service Number.
pub fn ie_ppsn(text: &str) -> bool {
    const LETTERS: &str = "WABCDEFGHIJKLMNOPQRSTUV";
    // The old second letters T, W and X count as 0.
    let second = LETTERS[..9].find(&text[8..]).unwrap_or(0) as u32;
    ends_with(&text[..8], LETTERS.as_bytes(), u64::from(weighted(&digits(text), (2..=8).rev()) + 9 * second))
}

/// A Swiss social security number.
pub fn ch_ahv(text: &str) -> bool {
    weighted(&digits(text), [1, 3].into_iter().cycle()).is_multiple_of(10)
}

/// The number of a Singaporean identity card.
pub fn sg_nric(text: &str) -> bool {
    let (letters, offset) = match &text[..1] {
        "S" => (b"JZIHGFEDCBA", 0),
        "T" => (b"JZIHGFEDCBA", 4),
        "F" => (b"XWUTRQPNMLK", 0),
        "G" => (b"XWUTRQPNMLK", 4),
        _ => (b"XWUTRQPNJLK", 3),
    };
    ends_with(text, letters, u64::from(weighted(&digits(text), [2, 7, 6, 5, 4, 3, 2]) + offset))
}

/// Source: ISO 7064, MOD 11-2.
pub fn cn_resident_id(text: &str) -> bool {
    ends_with(
        text,
        b"10X98765432",
        digits(text)[..17].iter().fold(0, |sum, digit| (sum + u64::from(*digit)) * 2),
    )
}
