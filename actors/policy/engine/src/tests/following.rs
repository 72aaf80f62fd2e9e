//! A snapshot that follows the store change by change must decide as one that was read whole.

use aesp_storage::Transaction;
use proptest::prelude::*;

use super::{
    store::{in_tx, load, reload, store},
    *,
};
use crate::{Canary, Change, Error, History, Proposal, Terms, Version};

const TEXTS: [&str; 6] = [
    r#"permit(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"t0");"#,
    r#"forbid(principal in AESP::Role::"r1", action, resource); forbid(principal in AESP::Group::"a:b", action, resource);"#,
    r#"@approval("owner") forbid(principal, action == AESP::Action::"tool.invoke", resource) when { resource.name == "t1" };"#,
    r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when { context.history.tools.contains("t") };"#,
    r#"@link_a("role:r0 on tool:t2") permit(principal in ?principal, action, resource in ?resource);"#,
    r#"{"applies_to": ["*"], "rule": {"condition": "'r2' in principal.roles", "effect": "ALLOW", "actions": ["tool.invoke"]}}"#,
];

/// What an administrator does, to which of three things, and how.
type Step = (u8, u8, u8);

async fn take(tx: &Transaction, (what, which, how): Step) -> Result<(), Error> {
    let name = format!("r{which}");
    let who = principal(how % 3);
    let change = Change { by: principal(9), at: NOW, seen: None };
    match what {
        0 | 1 => {
            let parent = if what == 0 { "agent".to_owned() } else { format!("r{}", how % 3) };
            let tool = format!("tool:t{}", how / 2);
            crate::create_role(tx, tenant(), &role(&name, &[&parent], &[(&["tool.invoke"], &[&tool])])).await
        }
        2 => crate::delete_role(tx, tenant(), &name, NOW).await,
        3 => crate::assign_role(tx, tenant(), who, &name, Terms::default()).await,
        4 => crate::revoke_role(tx, tenant(), who, &name).await.map(drop),
        5 => crate::roll_back_policy(tx, tenant(), &name, change).await.map(drop),
        6 => crate::delete_policy(tx, tenant(), &name).await,
        _ => {
            let proposal =
                Proposal { name: name.clone(), text: TEXTS[usize::from(how)].into(), ..Proposal::default() };
            let tested = crate::Tested::run(&proposal.text, "")?;
            crate::propose_policy(tx, tenant(), TokenId::from_bytes([which; 16]), &proposal, &tested, change)
                .await?;
            let canary =
                Canary { version: Version::new(0, 0, 0), percent: 0, principals: vec![who], shadow: how > 3 };
            crate::activate_policy(tx, tenant(), &name, None, &tested, (what == 7).then_some(canary), change)
                .await
                .map(drop)
        }
    }
}

/// Returns all that a snapshot says.
fn answers(snapshot: &Snapshot) -> Vec<String> {
    let mut all = vec![format!("{:?} {}", snapshot.index.counts, snapshot.index.entries().count())];
    all.extend(snapshot.roles().iter().filter(|role| !role.built_in).map(|role| format!("{role:?}")));
    let history = History::default();
    for (who, name) in (0..3).flat_map(|who| ["t0", "t1", "t2"].map(|name| (who, name))) {
        let mut request = request(who, "tool.invoke", tool(name, &[], &[]));
        request.context.history = Some(&history);
        all.push(format!("{:?}", ask(snapshot, &request)));
    }
    all
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn following_the_changes_decides_as_reading_everything_does(
        rounds in prop::collection::vec(prop::collection::vec((0_u8..9, 0_u8..3, 0_u8..6), 1..8), 12),
    ) {
        tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(async {
            let store = store().await;
            let mut followed = load(&store).await;
            for steps in rounds {
                let before = answers(&followed);
                for step in steps {
                    // Many steps are refused: the role is in use, the policy is not there.
                    drop(in_tx!(store, |tx| take(tx, step).await));
                }
                let next = reload(&store, &followed).await;
                assert_eq!(answers(&followed), before, "who holds the last one sees no change");
                assert_eq!(answers(&next), answers(&*load(&store).await));
                followed = next;
            }
        });
    }
}
