//! Finds where an address is, in an operator's MaxMind city database.

use std::{
    io,
    net::IpAddr,
    path::{Path, PathBuf},
};

use maxminddb::{LookupResult, MaxMindDbError, Reader, WithinOptions, geoip2, path};
use serde::{Deserialize, Serialize};

const EARTH_RADIUS_KM: f64 = 6_371.0;
/// Taken for a record that doesn't say how accurate it is.
const DEFAULT_ACCURACY_KM: u16 = 200;
/// A city database has coordinates for one of its first so many networks.
const SAMPLED_NETWORKS: usize = 10_000;

/// A MaxMind database with coordinates, such as GeoLite2 City, in memory.
#[derive(Debug)]
pub struct Places(Reader<Vec<u8>>);

/// Why a file can't serve as [`Places`].
#[derive(Debug, thiserror::Error)]
pub enum PlacesError {
    /// The path or the file's permissions are wrong.
    #[error("can't read the MaxMind database {}", .0.display())]
    Unreadable(PathBuf, #[source] io::Error),
    /// It is the download, not the database in it.
    #[error("{} is a compressed archive: unpack it, and name the .mmdb file in it", .0.display())]
    Packed(PathBuf),
    /// It is another kind of file, or damaged.
    #[error("{} is not a MaxMind database (.mmdb), or is damaged", .0.display())]
    Invalid(PathBuf, #[source] MaxMindDbError),
    /// It is a database of countries or providers.
    #[error("{} ({}) has no coordinates: use a city database, such as GeoLite2-City", .0.display(), .1)]
    NoCoordinates(PathBuf, String),
}

/// A point in whole degrees, which is all that a baseline keeps of a place.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Location {
    pub(super) latitude: i16,
    pub(super) longitude: i16,
    pub(super) accuracy_km: u16,
}

impl Places {
    /// Reads the whole file.
    ///
    /// # Errors
    /// Why it can't serve; each names the file.
    pub fn open(path: &Path) -> Result<Self, PlacesError> {
        let bytes = std::fs::read(path).map_err(|error| PlacesError::Unreadable(path.into(), error))?;
        if bytes.starts_with(b"\x1f\x8b\x08") || bytes.starts_with(b"PK\x03\x04") {
            return Err(PlacesError::Packed(path.into()));
        }
        let invalid = |error| PlacesError::Invalid(path.into(), error);
        let reader = Reader::from_source(bytes).map_err(invalid)?;
        for network in reader.networks(WithinOptions::default()).map_err(invalid)?.take(SAMPLED_NETWORKS) {
            if network.and_then(|record| location(&record)).map_err(invalid)?.is_some() {
                return Ok(Self(reader));
            }
        }
        Err(PlacesError::NoCoordinates(path.into(), reader.metadata().database_type.clone()))
    }

    /// Returns the place of an address in English, such as `Berlin, DE`, or the country's code alone.
    #[must_use]
    pub fn name(&self, address: IpAddr) -> Option<String> {
        let record: geoip2::City<'_> = self.0.lookup(address.to_canonical()).ok()?.decode().ok()??;
        let parts =
            Vec::from_iter([record.city.names.english, record.country.iso_code].into_iter().flatten());
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    pub(super) fn locate(&self, address: IpAddr) -> Option<Location> {
        location(&self.0.lookup(address).ok()?).ok()?
    }
}

fn location(record: &LookupResult<'_, Vec<u8>>) -> Result<Option<Location>, MaxMindDbError> {
    let found: Option<geoip2::city::Location<'_>> = record.decode_path(&path!["location"])?;
    Ok(found.and_then(|found| {
        Some(Location {
            latitude: found.latitude?.round() as i16,
            longitude: found.longitude?.round() as i16,
            accuracy_km: found.accuracy_radius.unwrap_or(DEFAULT_ACCURACY_KM),
        })
    }))
}

impl Location {
    /// Returns the great-circle distance (haversine formula), less the accuracy radius of both.
    pub(super) fn least_km_to(self, other: Self) -> u32 {
        let [from, to, from_east, to_east] = [self.latitude, other.latitude, self.longitude, other.longitude]
            .map(|x| f64::from(x).to_radians());
        let haversine = |angle: f64| (angle / 2.0).sin().powi(2);
        let central = haversine(to - from) + from.cos() * to.cos() * haversine(to_east - from_east);
        let km = 2.0 * EARTH_RADIUS_KM * central.clamp(0.0, 1.0).sqrt().asin();
        (km as u32).saturating_sub(u32::from(self.accuracy_km) + u32::from(other.accuracy_km))
    }
}
