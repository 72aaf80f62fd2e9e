//! What a member can show about its record, one bit each.

/// A value that makes its record a person's.
pub const PERSONAL: u32 = 1;
/// A value of somebody whom the record names, such as its author.
pub const NAMES_PERSON: u32 = 1 << 1;
/// A part of a postal address.
pub const ADDRESS: u32 = 1 << 2;
/// The key of an identifier, whatever its value is.
pub const PERSONAL_KEY: u32 = 1 << 3;
/// A member such as `price`.
pub const THING: u32 = 1 << 4;
/// A member such as `value`.
pub const PAIR: u32 = 1 << 5;
/// A member such as `product` or `total`.
pub const OF_SALE: u32 = 1 << 6;
/// A `uri`, as a resource of MCP has.
pub const RESOURCE: u32 = 1 << 7;
/// A member such as `salary`.
pub const OF_PERSON: u32 = 1 << 8;
/// A member such as `cpu`, which outweighs one such as `department`.
pub const OF_OBJECT: u32 = 1 << 9;
/// A member such as `department` or `login`, which goods and firms have too.
pub const IN_DEPARTMENT: u32 = 1 << 10;
/// That department is a shop's.
pub const IN_SHOP: u32 = 1 << 11;
/// A member such as `shell`, which a login has.
pub const OF_ACCOUNT: u32 = 1 << 12;
/// A member such as `opening_hours`, or a container such as `offices`.
pub const OF_PLACE: u32 = 1 << 13;
/// The name of such a container.
pub const HOLDS_PLACES: u32 = 1 << 14;
/// The name of a container such as `children`, which in a person's record holds names.
pub const HOLDS_NAMES: u32 = 1 << 15;
/// A `type` that is `image` or `audio`.
pub const MEDIA: u32 = 1 << 16;
/// The name of the record's own person.
pub const NAMED: u32 = 1 << 17;
/// Her date of birth.
pub const BORN: u32 = 1 << 18;
/// A `type` such as `Contact`. In Salesforce's `attributes` it is that of the record around them.
pub const PERSON_TYPE: u32 = 1 << 19;
/// A supplier's e-mail address.
pub const SUPPLIED: u32 = 1 << 20;
/// A null under the key of an identifier or a date of birth.
pub const PERSONAL_NULL: u32 = 1 << 21;
/// A number under `email`, which counts messages, or a member such as `desktop`.
pub const COUNTED: u32 = 1 << 22;
/// A name under a key such as `last`, which is one only beside its other half.
pub const HALF_NAMED: u32 = 1 << 23;
/// A member such as `customer_id`, which says whom a note is about.
pub const REFERS_TO_PERSON: u32 = 1 << 24;
