//! Identifiers that states issue.
//! Names were checked against Presidio's entities, and examples against python-stdnum 2.2, where those have the type.

use aesp_values::{captions, checksums};

use super::{
    IDENTIFIER,
    personal::{ANY_NUMBER, is_long},
};
use crate::rule::{Row, row};

const fn id(name: &'static str, description: &'static str, shape: &'static str) -> Row {
    row(name, description, IDENTIFIER).shape(shape)
}

/// An identifier whose form is evidence enough.
const fn distinct(name: &'static str, description: &'static str, shape: &'static str) -> Row {
    id(name, description, shape).alone(0.85, shape)
}

#[rustfmt::skip]
pub(super) static ROWS: &[Row] = &[
    id("US_SSN", "a US social security number", r"\d{3}[ .-]?\d\d[ .-]?\d{4}").alone(0.85, r"\d{3}-\d\d-\d{4}").check(checksums::us_ssn)
        .context("ssn|social security").fields("ssn|social security|ss number|ss num|ss no|soc sec|soc security|social sec").examples(&["«536-90-4399»", "my SSN is «536904399»", "536904399", "666-90-4399", "536-00-4399"]),
    id("US_ITIN", "a US taxpayer identification number", r"9\d\d[ -]?\d\d[ -]?\d{4}").alone(0.8, r"9\d\d-(?:5\d|6[0-5]|7\d|8[0-8]|9[0-24-9])-\d{4}")
        .check(|value| !captions::is_input_mask(value)).named("itin").examples(&["«912-70-1234»", "912-93-1234", "999-99-9999"]),
    id("US_PASSPORT", "a US passport number", r"[A-Z\d]\d{8}").named("us passport|u.s. passport").examples(&["US passport «A12345678»", "A12345678"]),
    id("US_DRIVER_LICENSE", "a driver's licence number", ANY_NUMBER).check(is_long)
        .named("driver's license|driver’s license|drivers license|driver license|driving license|driver's licence|drivers licence|driver licence|driving licence|dl number|dl no|driver lic|drivers lic")
        .weak_fields("lic no|lic num|dl|drivers|license number|license no|license num|license nr|licence number|licence no|licence num|licence nr")
        .examples(&["driver's license «D123-4567-8901»", "driver's license since 2019"]),
    id("UK_NINO", "a UK national insurance number", r"[A-Z]{2} ?\d\d ?\d\d ?\d\d ?[A-D]").alone(0.6, r"[A-CEGHJ-PR-TW-Z][A-CEGHJ-NPR-TW-Z]\d{6}[A-D]")
        .context("ni|nino|national insurance|ni number|n.i. number|n.i. no|n.i.").fields("ni|nino|national insurance|ni number|nat ins|natl insurance").examples(&["«AB123456C»", "National Insurance «AB 12 34 56 C»", "DQ123456C"]),
    id("CA_SIN", "a Canadian social insurance number", r"\d{3}[ -]?\d{3}[ -]?\d{3}").check(checksums::luhn).named("sin|social insurance")
        .examples(&["SIN «130 692 544»", "SIN 130 692 545"]),
    id("AU_TFN", "an Australian tax file number", r"\d{3}[ -]?\d{3}[ -]?\d{3}").check(checksums::au_tfn).named("tfn|tax file")
        .examples(&["TFN «123 456 782»", "TFN 123 456 783"]),
    id("IN_AADHAAR", "an Aadhaar number", r"[2-9]\d{3}[ -]?\d{4}[ -]?\d{4}").check(checksums::in_aadhaar).named("aadhaar|aadhar|uidai")
        .examples(&["Aadhaar «2341 2341 2346»", "Aadhaar 2341 2341 2347"]),
    distinct("IN_PAN", "an Indian permanent account number", r"[A-Z]{3}[ABCFGHJLPT][A-Z]\d{4}[A-Z]").shape(r"[A-Z]{5}\d{4}[A-Z]").fields("pan|pan card")
        .examples(&["«ABCPD1234E»", "ABCXD1234E"]),
    id("IN_VOTER", "an Indian voter id", r"[A-Z]{3}\d{7}").named("voter id|epic number").examples(&["voter id «ABC1234566»", "ABC1234566"]),
    id("BR_CPF", "a Brazilian CPF", r"\d{3}\.?\d{3}\.?\d{3}-?\d\d").alone(0.9, r"\d{3}\.\d{3}\.\d{3}-\d\d").check(checksums::br_cpf).named("cpf")
        .examples(&["«390.533.447-05»", "CPF «39053344705»", "390.533.447-06", "111.111.111-11"]),
    distinct("MX_CURP", "a Mexican CURP", r"[A-Z]{4}\d{6}[HMX][A-Z]{5}[A-Z\d]\d").check(checksums::mx_curp).fields("curp")
        .examples(&["«BOXW310820HNERXN09»", "BOXW310820HNERXN08"]),
    id("ES_NIF", "a Spanish DNI or NIF", r"\d{8}-?[A-Z]").alone(0.6, r"\d{8}-?[A-Z]").check(checksums::es_nif).named("dni|nif")
        .examples(&["«12345678Z»", "12345678A"]),
    distinct("ES_NIE", "a Spanish NIE", r"[XYZ]\d{7}-?[A-Z]").check(checksums::es_nif).fields("nie").examples(&["«Y1234567X»", "Y1234567L"]),
    distinct("IT_FISCAL_CODE", "an Italian fiscal code", r"[A-Z]{6}[\dL-V]{2}[A-EHLMPRST][\dL-V]{2}[A-Z][\dL-V]{3}[A-Z]").check(checksums::it_fiscal_code)
        .fields("codice fiscale|fiscal code").examples(&["«RSSMRA85T10A562S»", "RSSMRA85T10A562T"]),
    id("FR_NIR", "a French social security number", r"[1-478] ?\d\d ?\d\d ?(?:\d\d|2[AB]) ?\d{3} ?\d{3} ?\d\d").check(checksums::fr_nir)
        .alone(0.85, r"[12] \d\d \d\d (?:\d\d|2[AB]) \d{3} \d{3} \d\d").named("nir|insee|sécurité sociale|securite sociale|sécu|secu")
        .examples(&["«2 95 10 99 126 111 93»", "NIR «295109912611193»", "2 95 10 99 126 111 94"]),
    // Forms have its two check digits in a field of their own.
    id("FR_NIR", "a French social security number", r"[1-478] ?\d\d ?\d\d ?(?:\d\d|2[AB]) ?\d{3} ?\d{3}").fields("nir|sécurité sociale|securite sociale|sécu|secu")
        .examples(&["sécu: «2610429019123»"]),
    id("DE_TAX_ID", "a German tax id", r"[1-9]\d ?\d{3} ?\d{3} ?\d{3}").check(checksums::de_tax_id).named("steuer-id|st-id|steueridentifikationsnummer|idnr")
        .examples(&["Steuer-ID «36 574 261 809»", "Steuer-ID 36 574 261 808"]),
    id("NL_BSN", "a Dutch citizen service number", r"\d{4}\.?\d\d\.?\d{3}").check(checksums::nl_bsn).named("bsn|burgerservicenummer")
        .examples(&["BSN «111222333»", "BSN 111222334"]),
    id("BE_NATIONAL_NUMBER", "a Belgian national number", r"\d\d\.?\d\d\.?\d\d-?\d{3}\.?\d\d").alone(0.9, r"\d\d\.\d\d\.\d\d-\d{3}\.\d\d")
        .check(checksums::be_national_number).named("rijksregisternummer|registre national|niss|insz").examples(&["«85.07.30-033.28»", "85.07.30-033.29"]),
    id("PL_PESEL", "a Polish PESEL", r"\d{11}").check(checksums::pl_pesel).named("pesel").examples(&["PESEL «44051401359»", "PESEL 44051401358"]),
    id("SE_PERSONNUMMER", "a Swedish personal identity number", r"(?:19|20)?\d{6}[-+]?\d{4}").alone(0.55, r"(?:19|20)?\d\d(?:0[1-9]|1[0-2])[0-3]\d-\d{4}")
        .check(checksums::se_personnummer).named("personnummer").examples(&["«880320-0016»", "880320-0017"]),
    distinct("FI_PERSONAL_IDENTITY_CODE", "a Finnish personal identity code", r"[0-3]\d[01]\d{3}[-+A-FU-Y]\d{3}[\dA-Y]").check(checksums::fi_identity_code)
        .fields("hetu|henkilotunnus").examples(&["«131052-308T»", "131052-308U"]),
    id("NO_BIRTH_NUMBER", "a Norwegian national identity number", r"\d{6} ?\d{5}").check(checksums::no_birth_number).named("fødselsnummer|fodselsnummer|fnr")
        .examples(&["fødselsnummer «151086 95088»", "fnr 151086 95089"]),
    id("PT_NIF", "a Portuguese tax number", r"[1-9]\d\d ?\d{3} ?\d{3}").check(checksums::pt_nif).named("nif|contribuinte")
        .examples(&["NIF «123456789»", "NIF 123456788"]),
    id("IE_PPSN", "an Irish PPS number", r"\d{7}[A-W][ABHTWX]?").check(checksums::ie_ppsn).named("pps|ppsn")
        .examples(&["PPSN «1234567FA»", "PPSN «1234567TT»", "PPSN 1234567GA"]),
    distinct("CH_AHV", "a Swiss social insurance number", r"756\.?\d{4}\.?\d{4}\.?\d\d").alone(0.9, r"756\.\d{4}\.\d{4}\.\d\d").check(checksums::ch_ahv)
        .named("ahv|avs").examples(&["«756.9217.0769.85»", "756.9217.0769.84"]),
    distinct("SG_NRIC_FIN", "a Singapore NRIC or FIN", r"[STFGM]\d{7}[A-Z]").check(checksums::sg_nric).fields("nric").examples(&["«S1234567D»", "S1234567E"]),
    distinct("CN_RESIDENT_ID", "a Chinese resident identity number", r"[1-8]\d{5}(?:19|20)\d\d(?:0[1-9]|1[0-2])[0-3]\d{4}[\dX]").check(checksums::cn_resident_id)
        .examples(&["«11010519491231002X»", "110105194912310021"]),
    id("ZA_ID_NUMBER", "a South African identity number", r"\d\d[01]\d[0-3]\d ?\d{4} ?[012]\d\d").check(checksums::luhn).named("south african id|sa id|rsa id")
        .examples(&["SA ID «7503305044089»", "SA ID 7503305044088"]),
    id("KR_RRN", "a Korean resident registration number", r"\d\d[01]\d[0-3]\d-?[1-8]\d{6}").named("rrn|resident registration")
        .examples(&["resident registration «971013-2019903»", "971013-2019903"]),
    id("PASSPORT_NUMBER", "a passport number", ANY_NUMBER).check(is_long).named("passport|reisepass|passeport|pasaporte")
        .examples(&["Passport no. «C01X0047»", "passport renewed in 2024"]),
    // The second line of its machine-readable zone, which also has the date of birth. Source: ICAO 9303, part 4.
    id("PASSPORT_NUMBER", "", "").at("p<").alone(0.9, r"P<[A-Z<]{42}\s{1,4}(?<v>[A-Z\d<]{9}\d[A-Z<]{3}\d{7}[MF<][A-Z\d<]{23})(?<r>)")
        .examples(&["P<GBRTREW<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<<\n«5334013727GBR8103141F2903146<<<<<<<<<<<<<<06»"]),
    id("PASSPORT_NUMBER", "", ANY_NUMBER).check(is_long).fields("pass nr|ppt no|ppt number").examples(&["Pass-Nr.: «C4J7T29X1»"]),
    // A passenger's document in a booking record. Source: IATA's AIRIMP, SSR DOCS.
    id("PASSPORT_NUMBER", "", "").at("docs ").alone(0.9, r"DOCS [A-Z\d]{2} HK\d[ /]P/[A-Z]{2,3}/(?<v>[A-Z\d]{5,15})(?<r>/)")
        .examples(&["SSR DOCS BA HK1 P/GBR/«533812907»/GBR/02NOV74/F/20JAN29/TREW/ANN"]),
    id("NATIONAL_ID", "a national identity number", ANY_NUMBER).check(is_long).context("national id|national identity|identity card|government id|citizen id|personalausweis")
        .fields("national id|natl id|national identity|identity card|government id|citizen id|personalausweis|id card|residence permit|nik|taj szám")
        .weak_fields("id number|id no|id num|id nr|identity number|identity no|identification number|identification no|personal number|\
            personal id number|document number|document no|doc number|doc no|travel document|travel doc|rg|personal code|cnp|cpr|egn|oib|jmbg|emso|amka|tckn|isikukood|\
            kennitala|asmens kodas|personas kods|rut|cuil|cuit|cnic|nric|hkid|emirates id|iqama")
        .examples(&["national_id: «AB-1234567»", "id: AB-1234567"]),
    // Germany's number of social insurance has a letter among its groups.
    id("NATIONAL_ID", "", r"\d\d \d{6} [A-Z] \d\d ?\d").fields("national id").examples(&["SV-Nummer: «12 040571 K 013»"]),
    id("TAX_ID", "a tax number", ANY_NUMBER).check(is_long).named("tax id|tax ref|taxpayer id|tax number|tax no|tax identification")
        .weak_fields("tin").examples(&["taxId=«12-3456789»", "tax: 123456"]),
    // The British Unique Taxpayer Reference. In India the key has the number of a transfer, which is longer.
    id("TAX_ID", "", r"\b\d{5} ?\d{5}K?\b").named("utr|unique taxpayer reference|tax reference").examples(&["UTR: «12345 67895»", "UTR: 412345678951"]),
    // Mexico's. The key also has the numbers of standards.
    id("TAX_ID", "", r"[A-Z&]{3,4}[ -]?\d{6}[ -]?[A-Z\d]{3}").named("rfc").examples(&["RFC: «GODE561231GR8»", "RFC: 5322"]),
];
