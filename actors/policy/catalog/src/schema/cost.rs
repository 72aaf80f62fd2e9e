//! Computes the maximum document depth for a schema, so that the validator's stack and time are bounded.
//!
//! The validator memoises its result for each array or object and each reference, so validation takes at most the size of the schema times
//! the size of the document. Collecting error details is not memoised and may take exponential time, so it runs only where the cost is
//! known to be small.

use crate::document::MAX_DEPTH;

/// How many subschemas may apply to one value, references written out.
const MAX_IN_PLACE: u64 = 5_000;
/// How many subschemas may be under way at once: the validator recurses with them.
const MAX_HEIGHT: u64 = 260;
/// The same two for finding reasons, which takes more stack. The first counts along any one path into the document.
const MAX_EXPLAINED: u64 = 20_000;
const MAX_EXPLAINED_HEIGHT: u64 = 65;

/// A subschema, by the indexes of those below it.
#[derive(Debug, Default)]
pub(super) struct Node {
    /// Those that apply to the same value.
    pub(super) in_place: Vec<usize>,
    /// Those that apply to its items, members or names.
    pub(super) inner: Vec<usize>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Depths {
    /// The deepest document that is checked.
    pub(super) checked: usize,
    /// The deepest whose violations are named.
    pub(super) explained: Option<usize>,
}

#[derive(Clone, Copy, Default, PartialEq)]
struct Cost {
    height: u64,
    visits: u64,
}

/// Returns the depths for the schema that is the first node.
pub(super) fn depths(graph: &[Node]) -> Result<Depths, String> {
    let order = in_place_order(graph)?;
    let mut depths = Depths { checked: 0, explained: None };
    // The cost of each node on a value of the depth before.
    let mut shallower = vec![Cost::default(); graph.len()];
    for depth in 0..=MAX_DEPTH {
        let mut costs = vec![Cost::default(); graph.len()];
        for &node in &order {
            let Node { in_place, inner } = &graph[node];
            let below =
                in_place.iter().map(|next| costs[*next]).chain(inner.iter().map(|next| shallower[*next]));
            let height = below.map(|cost| cost.height).max().unwrap_or(0) + 1;
            let inside = inner.iter().map(|next| shallower[*next].visits).max().unwrap_or(0);
            let visits = in_place
                .iter()
                .map(|next| costs[*next].visits)
                .fold(inside.saturating_add(1), u64::saturating_add);
            costs[node] = Cost { height, visits };
        }
        if depth == 0 && costs.iter().any(|cost| cost.visits > MAX_IN_PLACE) {
            return Err(format!(
                "more than {MAX_IN_PLACE} subschemas apply to one value once its references are written out"
            ));
        }
        if depth == 0 && costs.iter().any(|cost| cost.height > MAX_EXPLAINED_HEIGHT) {
            return Err("the subschemas of one value are more than 64 levels deep once its references are written out".to_owned());
        }
        if costs[0].height > MAX_HEIGHT {
            break;
        }
        // Deeper documents cost no more once nothing changes.
        depths.checked = if costs == shallower { MAX_DEPTH } else { depth };
        if costs[0].visits <= MAX_EXPLAINED && costs[0].height <= MAX_EXPLAINED_HEIGHT {
            depths.explained = Some(depths.checked);
        }
        if depths.checked == MAX_DEPTH {
            break;
        }
        shallower = costs;
    }
    Ok(depths)
}

/// Orders the nodes so that each comes after those that apply in its place.
fn in_place_order(graph: &[Node]) -> Result<Vec<usize>, String> {
    let mut parents = vec![0_usize; graph.len()];
    graph.iter().flat_map(|node| &node.in_place).for_each(|next| parents[*next] += 1);
    let mut ready: Vec<_> = (0..graph.len()).filter(|node| parents[*node] == 0).collect();
    let mut order = Vec::with_capacity(graph.len());
    while let Some(node) = ready.pop() {
        order.push(node);
        for &next in &graph[node].in_place {
            parents[next] -= 1;
            if parents[next] == 0 {
                ready.push(next);
            }
        }
    }
    if order.len() < graph.len() {
        return Err("a reference leads back to itself for the same value, so no check would end".to_owned());
    }
    order.reverse();
    Ok(order)
}
