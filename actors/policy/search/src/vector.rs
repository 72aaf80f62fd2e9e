use std::sync::Arc;

/// With more, the sum of a dot product could overflow.
const MAX_DIMENSIONS: usize = 16_384;

/// An embedding, with a byte for each dimension: a search reads all of them, so their size is its cost. Cheap to clone.
#[derive(Clone, Debug, PartialEq)]
pub struct Vector {
    values: Arc<[i8]>,
    inverse_length: f32,
}

impl Vector {
    /// Quantises a model's output, of whatever length. Returns nothing unless it has up to 16,384 finite numbers, not all zero.
    #[must_use]
    pub fn new(values: &[f32]) -> Option<Self> {
        let greatest = values.iter().fold(0.0_f32, |greatest, value| greatest.max(value.abs()));
        if greatest == 0.0 || values.len() > MAX_DIMENSIONS || !values.iter().all(|value| value.is_finite()) {
            return None;
        }
        let values: Arc<[i8]> = values.iter().map(|value| (value / greatest * 127.0).round() as i8).collect();
        let squares: i32 = values.iter().map(|value| i32::from(*value).pow(2)).sum();
        Some(Self { values, inverse_length: (squares as f32).sqrt().recip() })
    }

    /// Returns how many numbers it has.
    #[must_use]
    pub fn dimensions(&self) -> usize {
        self.values.len()
    }

    /// Returns its cosine with each of the others that has as many dimensions.
    pub(crate) fn cosines(&self, others: &[Option<Self>]) -> Vec<Option<f32>> {
        let wide: Vec<i16> = self.values.iter().copied().map(i16::from).collect();
        let cosine = |other: &Option<Self>| {
            let other = other.as_ref().filter(|other| other.dimensions() == wide.len())?;
            Some(dot(&wide, &other.values) as f32 * self.inverse_length * other.inverse_length)
        };
        others.iter().map(cosine).collect()
    }
}

/// Sums in fixed blocks, which the compiler turns into SIMD instructions that multiply and add pairs of 16 bits.
#[inline(never)]
fn dot(wide: &[i16], narrow: &[i8]) -> i32 {
    let product = |(one, other): (&i16, &i8)| i32::from(*one) * i32::from(*other);
    let (wide_blocks, wide_rest) = wide.as_chunks::<32>();
    let (narrow_blocks, narrow_rest) = narrow.as_chunks::<32>();
    let mut sum: i32 = wide_rest.iter().zip(narrow_rest).map(product).sum();
    for (one, other) in wide_blocks.iter().zip(narrow_blocks) {
        sum += one.iter().zip(other).map(product).sum::<i32>();
    }
    sum
}
