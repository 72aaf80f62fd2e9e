//! The log positions of a segment's events. Each run within one commit is stored as the distance from the previous commit, the first
//! index and the number of events.

use aesp_audit::Position;

use crate::varint::{Malformed, Reader, put};

const INDEX_BITS: u32 = 16;

fn number(position: &Position) -> u128 {
    u128::from_be_bytes(*position)
}

/// Packs places in ascending order.
pub(crate) fn pack(places: &[Position]) -> Vec<u8> {
    let mut stretches: Vec<(u128, u128, u128)> = Vec::new();
    for place in places.iter().map(number) {
        let commit = place >> INDEX_BITS;
        let index = place & u128::from(u16::MAX);
        match stretches.last_mut() {
            Some((last, first, count)) if *last == commit && *first + *count == index => *count += 1,
            _ => stretches.push((commit, index, 1)),
        }
    }
    let mut out = Vec::new();
    let mut before = 0;
    for (commit, first, count) in stretches {
        put(&mut out, commit - before);
        put(&mut out, first);
        put(&mut out, count);
        before = commit;
    }
    out
}

/// Returns some of the `count` places that [`pack`] was given, by their ascending numbers.
pub(crate) fn pick(bytes: &[u8], count: usize, ordinals: &[usize]) -> Result<Vec<Position>, Malformed> {
    let mut input = Reader(bytes);
    let mut out = Vec::with_capacity(ordinals.len());
    let mut commit = 0_u128;
    let mut passed = 0;
    while !input.is_empty() {
        commit =
            commit.checked_add(input.wide()?).filter(|c| c.leading_zeros() >= INDEX_BITS).ok_or(Malformed)?;
        let first: u16 = input.number()?;
        let more: usize = input.number()?;
        if more > count - passed {
            return Err(Malformed);
        }
        for ordinal in ordinals[out.len()..].iter().take_while(|ordinal| **ordinal < passed + more) {
            let index = u16::try_from(usize::from(first) + ordinal - passed).map_err(|_| Malformed)?;
            out.push(((commit << INDEX_BITS) | u128::from(index)).to_be_bytes());
        }
        passed += more;
    }
    if passed == count && out.len() == ordinals.len() { Ok(out) } else { Err(Malformed) }
}

/// Returns the place right behind this one, where an event may or may not stand.
pub(crate) fn next(position: &Position) -> Position {
    number(position).saturating_add(1).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn places_come_back(
            dense in prop::collection::btree_set(0_u128..300_000, 0..500),
            wide in prop::collection::btree_set(any::<u128>(), 0..50),
        ) {
            for places in [dense, wide] {
                let places: Vec<Position> = places.into_iter().map(u128::to_be_bytes).collect();
                let packed = pack(&places);
                for step in [1, 7] {
                    let (ordinals, some): (Vec<_>, Vec<_>) = places.iter().copied().enumerate().step_by(step).unzip();
                    prop_assert_eq!(pick(&packed, places.len(), &ordinals), Ok(some));
                }
                prop_assert_eq!(pick(&packed, places.len() + 1, &[]), Err(Malformed));
                prop_assert_eq!(pick(&packed, places.len(), &[places.len()]), Err(Malformed));
            }
        }

        #[test]
        fn arbitrary_bytes_are_refused_or_bounded(bytes: Vec<u8>) {
            prop_assert!(pick(&bytes, 100, &[0, 99]).ok().is_none_or(|places| places.len() == 2));
        }
    }

    #[test]
    fn a_batch_takes_few_bytes() {
        let places: Vec<Position> = (0..4_096_u128).map(|n| ((1_u128 << 100) | n).to_be_bytes()).collect();
        assert!(pack(&places).len() < 30);
    }
}
