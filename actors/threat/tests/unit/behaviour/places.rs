//! `city.mmdb` and `country.mmdb` were written with mmdb-writer 0.2.7 (PyPI), and give made-up places to documentation addresses.

use std::path::{Path, PathBuf};

use crate::behaviour::{Places, PlacesError};

pub(super) const BERLIN: &str = "192.0.2.7";
pub(super) const SAO_PAULO: &str = "198.51.100.7";

pub(super) fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/unit/behaviour").join(name)
}

#[test]
fn addresses_have_names_and_distances() {
    let places = Places::open(&fixture("city.mmdb")).unwrap();
    let name = |address: &str| places.name(address.parse().unwrap());
    assert_eq!(name(SAO_PAULO).unwrap(), "São Paulo, BR");
    assert_eq!(name("::ffff:192.0.2.7").unwrap(), "Berlin, DE");
    assert_eq!(name("2001:db8::1").unwrap(), "AU");
    assert_eq!(name("10.0.0.1"), None);
    let locate = |address: &str| places.locate(address.parse().unwrap()).unwrap();
    let km = locate(BERLIN).least_km_to(locate(SAO_PAULO));
    assert!(km.abs_diff(10_250 - 70) < 150, "{km}");
}

#[test]
fn a_wrong_file_is_refused_with_its_cause() {
    let folder = tempfile::tempdir().unwrap();
    let open = |bytes: &[u8]| {
        std::fs::write(folder.path().join("given"), bytes).unwrap();
        Places::open(&folder.path().join("given")).unwrap_err()
    };
    let whole = std::fs::read(fixture("city.mmdb")).unwrap();
    for bytes in [&b""[..], b"network,geoname_id\r\n", &whole[..whole.len() / 2], &whole[whole.len() / 2..]] {
        assert!(matches!(open(bytes), PlacesError::Invalid(..)), "{}", open(bytes));
    }
    assert!(open(b"\x1f\x8b\x08\0").to_string().contains("given is a compressed archive: unpack it"));
    let error = Places::open(&fixture("country.mmdb")).unwrap_err().to_string();
    assert!(error.contains("(Test-Country) has no coordinates"), "{error}");
    assert!(matches!(Places::open(&fixture("absent.mmdb")), Err(PlacesError::Unreadable(..))));
}
