//! The fields of HL7's segments that are about people, and the keys of their components.

use self::DataType::{Address, Doctor, DoctorInComponent, Identifier, Name, Phone, Single};

/// How a field's components are laid out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DataType {
    /// XPN.
    Name,
    /// XAD.
    Address,
    /// XTN.
    Phone,
    /// CX, with the key for an identifier that doesn't state its type.
    Identifier(&'static str),
    /// XCN: an id, then a name. Each repetition is another person.
    Doctor,
    /// NDL: the same in the subcomponents of the first component.
    DoctorInComponent,
    /// Only the first component counts.
    Single(&'static str),
}

impl DataType {
    /// Returns the type that `OBX-2` names, if it is about a person.
    pub(super) fn of_observation(code: &str) -> Option<Self> {
        match code {
            "XPN" | "PN" => Some(Name),
            "XAD" | "AD" => Some(Address),
            "XTN" | "TN" => Some(Phone),
            "XCN" | "CN" => Some(Doctor),
            _ => None,
        }
    }

    /// Returns the key of a component. Components count from 1, and `component` returns the text of any of them.
    pub(super) fn key<'t>(self, number: usize, component: impl Fn(usize) -> &'t str) -> Option<&'static str> {
        match (self, number) {
            (Name, 1) if component(2).is_empty() && component(1).contains(' ') => Some("full_name"),
            (Name, 1) | (Doctor | DoctorInComponent, 2) => Some("last_name"),
            (Name, 2) | (Doctor | DoctorInComponent, 3) => Some("first_name"),
            (Name, 3) | (Doctor | DoctorInComponent, 4) => Some("middle_name"),
            (Doctor, 1) if component(13) == "NPI" || component(9) == "NPI" => Some("npi"),
            (Address, 1 | 2) => Some("street"),
            (Address, 3) => Some("city"),
            (Address, 5) => Some("postal_code"),
            (Phone, 1 | 7 | 12) => Some("phone"),
            (Phone, 4) => Some("email"),
            (Phone, 6) => Some("area_code"),
            (Identifier(default), 1) => Some(identifier_key(component(5)).unwrap_or(default)),
            (Single(key), 1) => Some(key),
            _ => None,
        }
    }
}

/// Returns the key for a code of HL7's table 0203.
fn identifier_key(code: &str) -> Option<&'static str> {
    match code {
        "SS" | "SSN" => Some("ssn"),
        "DL" => Some(LICENCE),
        "PPN" => Some("passport_number"),
        "NI" => Some("national_id"),
        "MA" | "MC" | "MB" | "SN" | "HC" => Some(INSURANCE),
        _ => None,
    }
}

/// Whom some fields describe.
#[derive(Clone, Copy)]
pub(super) enum Role {
    Patient,
    /// Somebody with a record under this key.
    Other(&'static str),
}

/// A field's number and type.
pub(super) struct Field(pub(super) usize, pub(super) DataType);

pub(super) struct Person {
    pub(super) role: Role,
    pub(super) fields: &'static [Field],
}

impl Person {
    /// Returns whether a guarantor or an insured person is the patient, by the field of their relationship.
    pub(super) fn is_patient<'t>(&self, field: impl Fn(usize) -> Option<&'t str>) -> bool {
        let relationship = match self.role {
            Role::Other("guarantor") => field(11),
            Role::Other("insured") if matches!(self.fields, [Field(16, _), ..]) => field(17),
            _ => None,
        };
        let code = relationship.and_then(|text| text.split('^').next());
        code.is_some_and(|code| ["SEL", "SELF"].iter().any(|own| own.eq_ignore_ascii_case(code)))
    }
}

const LICENCE: &str = "drivers_license";
const INSURANCE: &str = "insurance_id";
const RECORD_NUMBER: DataType = Identifier("medical_record_number");
const BIRTH: DataType = Single("date_of_birth");
const SSN: DataType = Single("ssn");

const fn patient(fields: &'static [Field]) -> Person {
    Person { role: Role::Patient, fields }
}

const fn other(key: &'static str, fields: &'static [Field]) -> Person {
    Person { role: Role::Other(key), fields }
}

#[rustfmt::skip]
static SEGMENTS: &[(&str, &[Person])] = &[
    ("PID", &[patient(&[
        Field(2, RECORD_NUMBER), Field(3, RECORD_NUMBER), Field(4, RECORD_NUMBER), Field(5, Name), Field(6, Name), Field(7, BIRTH),
        Field(9, Name), Field(11, Address), Field(13, Phone), Field(14, Phone), Field(18, RECORD_NUMBER), Field(19, SSN),
        Field(20, Single(LICENCE)), Field(21, RECORD_NUMBER), Field(23, Single("city")), Field(40, Phone),
    ])]),
    ("MRG", &[patient(&[Field(1, RECORD_NUMBER), Field(2, RECORD_NUMBER), Field(3, RECORD_NUMBER), Field(4, RECORD_NUMBER), Field(7, Name)])]),
    ("NK1", &[
        other("next_of_kin", &[
            Field(2, Name), Field(4, Address), Field(5, Phone), Field(6, Phone), Field(16, BIRTH), Field(26, Name),
            Field(33, RECORD_NUMBER), Field(37, SSN), Field(40, Phone),
        ]),
        other("next_of_kin", &[Field(30, Name), Field(31, Phone), Field(32, Address)]),
    ]),
    ("GT1", &[
        other("guarantor", &[Field(3, Name), Field(5, Address), Field(6, Phone), Field(7, Phone), Field(8, BIRTH), Field(12, SSN), Field(42, Name)]),
        other("spouse", &[Field(4, Name)]),
        other("next_of_kin", &[Field(45, Name), Field(46, Phone)]),
    ]),
    ("IN1", &[
        patient(&[Field(36, Single(INSURANCE)), Field(49, Identifier(INSURANCE))]),
        other("insured", &[Field(16, Name), Field(18, BIRTH), Field(19, Address)]),
    ]),
    ("IN2", &[
        patient(&[Field(6, Single(INSURANCE)), Field(7, Name), Field(8, Single(INSURANCE)), Field(61, Identifier(INSURANCE))]),
        other("insured", &[Field(2, SSN), Field(40, Name), Field(63, Phone)]),
    ]),
    ("PV1", &[patient(&[Field(7, Doctor), Field(8, Doctor), Field(9, Doctor), Field(17, Doctor), Field(52, Doctor)])]),
    ("ORC", &[patient(&[Field(10, Doctor), Field(11, Doctor), Field(12, Doctor), Field(19, Doctor)]), other("doctor", &[Field(14, Phone)])]),
    ("OBR", &[
        patient(&[
            Field(10, Doctor), Field(16, Doctor), Field(28, Doctor),
            Field(32, DoctorInComponent), Field(33, DoctorInComponent), Field(34, DoctorInComponent), Field(35, DoctorInComponent),
        ]),
        other("doctor", &[Field(17, Phone)]),
    ]),
    ("OBX", &[patient(&[Field(16, Doctor), Field(25, Doctor)])]),
    ("EVN", &[patient(&[Field(5, Doctor)])]),
    ("PD1", &[patient(&[Field(4, Doctor)])]),
    ("PV2", &[patient(&[Field(13, Doctor)])]),
    ("ROL", &[patient(&[Field(4, Doctor)])]),
    ("PRT", &[patient(&[Field(5, Doctor)])]),
    ("DG1", &[patient(&[Field(16, Doctor)])]),
    ("PR1", &[patient(&[Field(8, Doctor), Field(11, Doctor), Field(12, Doctor)])]),
    ("RXA", &[patient(&[Field(10, Doctor)])]),
    ("TXA", &[patient(&[Field(5, Doctor), Field(9, Doctor), Field(10, Doctor), Field(11, Doctor), Field(22, Doctor)])]),
    ("AIP", &[patient(&[Field(3, Doctor)])]),
];

/// Returns the people of a segment.
pub(super) fn of(segment: &str) -> &'static [Person] {
    SEGMENTS.iter().find(|(id, _)| *id == segment).map_or(&[], |(_, people)| people)
}
