//! Checks whether a single value can be what its key or form suggests. `aesp_detect` finds the values, and weighs their surroundings.
//!
//! [`checksums`] verifies identifiers, and [`plausible`] judges values that have no check digit. [`couples`] reads two people's names in one
//! value, and [`names`] the parts of one name. [`source_code`] recognises what only names or describes a value.

pub mod checksums;
pub mod couples;
pub mod names;
pub mod passphrases;
pub mod plausible;
pub mod source_code;
