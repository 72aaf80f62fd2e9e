//! Golden tests of the frozen byte formats. A failure here means that existing logs would not verify.

use aesp_audit_receipt::{head, proven_root, signature_input};
use aesp_merkle::leaf_hash;
use aesp_proto::{
    DecisionId, Entropy, EventId, PrincipalId, Revision, SessionId, TenantId, Timestamp, WriterId, actions,
    v1::{AuditLeaf, AuditSealed, EventType, Outcome},
};
use bytes::Bytes;
use data_encoding::HEXLOWER;
use prost::Message;

use crate::{
    Details, Event,
    batch::{self, Link},
    key::NodeKey,
    leaf::{self, LeafContext},
    line,
};

const TENANT: TenantId = TenantId::from_bytes([2; 16]);
const WRITER: WriterId = WriterId::from_bytes([7; 16]);

fn event() -> Event {
    let kind = EventType::ToolInvocation;
    let mut event = Event::new(&Entropy::from_seed(1), TENANT, kind, actions::TOOL_INVOKE, Outcome::Denied);
    event.id = EventId::from_bytes([1; 16]);
    event.principal = Some(PrincipalId::from_bytes([3; 16]));
    event.session = Some(SessionId::from_bytes([4; 16]));
    event.decision = Some(DecisionId::from_bytes([5; 16]));
    event.on_behalf_of = Some(PrincipalId::from_bytes([6; 16]));
    event.revision = Revision(300);
    event.external = true;
    event.count = 12;
    event.details = Details {
        resource: "git_log".into(),
        source_ip: "192.0.2.1".into(),
        user_agent: "ua".into(),
        reason: "role".into(),
        correlation_id: "c".into(),
        invocation_id: "i".into(),
        trace: None,
        fields: vec![("k".into(), "v".into())],
        subject_fields: None,
        policy_violations: vec!["p".into()],
        risk_score: 0.5,
        arguments: Some(Bytes::from_static(b"{}")),
        result: Some(Bytes::from_static(b"1")),
    };
    event
}

fn leaf_bytes() -> Vec<u8> {
    let place = LeafContext { writer: WRITER, sequence: 9, timestamp: Timestamp(1_700_000_000_000) };
    leaf::encode(&event(), place, &[0xAA; 3], &[8; 16]).unwrap()
}

#[track_caller]
fn assert_hex(bytes: &[u8], golden: &str) {
    assert_eq!(HEXLOWER.encode(bytes), golden);
}

#[test]
fn leaf_and_its_hash() {
    assert_hex(
        &leaf_bytes(),
        "08011210010101010101010101010101010101011a10020202020202020202020202020202022080d095ffbc31280332\
         0b746f6f6c2e696e766f6b6538034210030303030303030303030303030303034a100404040404040404040404040404\
         040452100505050505050505050505050505050558ac026001680c7210060606060606060606060606060606067a03aa\
         aaaa8201100707070707070707070707070707070788010992011008080808080808080808080808080808",
    );
    assert_hex(&leaf_hash(&leaf_bytes()), "fb7b15153523837abbb46ffbc411a19cac2d184f7810f48bb73ed80da2f87a46");
}

#[test]
fn an_event_of_one_without_anything_else_leaves_the_defaults_out() {
    let mut event = Event::new(&Entropy::from_seed(1), TENANT, EventType::SystemEvent, "a", Outcome::Success);
    event.id = EventId::from_bytes([1; 16]);
    let place = LeafContext { writer: WRITER, sequence: 1, timestamp: Timestamp(1) };
    assert_hex(
        &leaf::encode(&event, place, &[], &[]).unwrap(),
        "08011210010101010101010101010101010101011a10020202020202020202020202020202022001280a320161380182\
         011007070707070707070707070707070707880101",
    );
}

#[test]
fn sealed_plaintext_and_what_it_is_bound_to() {
    let digest = |bytes: &[u8]| [bytes.len() as u8; 2];
    assert_hex(
        &leaf::plaintext(&event().details, digest),
        "0a076769745f6c6f6712093139322e302e322e311a02756122060a016b1201762a04726f6c653201633a016942017049\
         000000000000e03f520202025a020101",
    );
    let bound = [[1; 16], [2; 16]].concat();
    assert_eq!(leaf::sealed_aad(&event().id, &TENANT).as_slice(), bound);
}

#[test]
fn batch_head_signature_and_proof() {
    let (first, _, link) = Link::default().extend(WRITER, TENANT, vec![leaf_hash(&leaf_bytes()); 3]);
    assert_hex(
        &first,
        "08011210070707070707070707070707070707071a100202020202020202020202020202020220012803322000000000\
         000000000000000000000000000000000000000000000000000000003a20d8482ef5d6589bcfe8595e6c5114ff0d3f98\
         7cb5d90bdcfe697e05ee1b3d6e07",
    );
    assert_hex(&head(&first), "1b27138d5cbcca5c47649e65205b0cb68374e5ca8d4d2e2ae071cdeb81ec7d90");
    assert_eq!(link, Link { next_sequence: 4, head: head(&first) });

    assert_hex(
        &signature_input(&[0xBB; 32]),
        "616573702d61756469742d62617463682d76310abbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb\
         bbbbbbbb",
    );
    assert_hex(
        &line::signature_input(&[0xBB; 32]),
        "616573702d61756469742d6578706f72742d76310abbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb\
         bbbbbbbbbb",
    );

    let key = NodeKey::from_seed(&[9; 32]).unwrap();
    assert_hex(key.id(), "dbc298251c51321b");
    let (second, _, _) = link.extend(WRITER, TENANT, vec![[1; 32]]);
    let proofs = batch::sign(&key, vec![first, second]);
    assert_hex(
        &proofs[1].encode_to_vec(),
        "0a6e08011210070707070707070707070707070707071a10020202020202020202020202020202022004280132201b27\
         138d5cbcca5c47649e65205b0cb68374e5ca8d4d2e2ae071cdeb81ec7d903a2001010101010101010101010101010101\
         0101010101010101010101010101010110011802222041d2e23ba99816ee132924d7063effe22e157af3a0f06c82b0a5\
         16f8a95ae5ba2a40aa4d5de3ef5a9b4abf7c06cd843311b0992443d68af51c462407b01c2422c2ac4f2944b04f76d7a4\
         586366735d53da9fae25391b66cb25b4b56b2dc2b92703063208dbc298251c51321b",
    );
    let root = proven_root(&proofs[1]).unwrap();
    assert!(key.public().verifies(&signature_input(&root), &proofs[1].signature));
}

#[test]
fn overlong_input_is_cut_at_a_character_boundary() {
    let details = Details { user_agent: "ä".repeat(5_000), ..Details::default() };
    let cut = AuditSealed::decode(&*leaf::plaintext(&details, |_| [])).unwrap().user_agent;
    assert!(cut.len() <= 1024 && cut.ends_with("ä…"));
}

proptest::proptest! {
    #[test]
    fn the_bytes_are_those_of_the_generated_types(
        fields in proptest::collection::vec((".{0,1}", ".{0,200}"), 0..4),
        policy_violations in proptest::collection::vec(".{0,1}", 0..3),
        (at, count, sequence) in proptest::arbitrary::any::<(i64, u64, u64)>(),
    ) {
        let details = Details { fields, policy_violations, ..Details::default() };
        let inside = leaf::plaintext(&details, |_| [1]);
        let read = AuditSealed::decode(&*inside).unwrap();
        assert_eq!((&read.encode_to_vec(), &read.policy_violations), (&inside, &details.policy_violations));
        assert!(read.fields.into_iter().map(|field| (field.key, field.value)).eq(details.fields));

        let place = LeafContext { writer: WRITER, sequence, timestamp: Timestamp(at) };
        let whole = leaf::encode(&Event { count, ..event() }, place, &inside, &[]).unwrap();
        let read = AuditLeaf::decode(&*whole).unwrap();
        assert_eq!((read.encode_to_vec(), read.timestamp_ms, read.sealed), (whole, at, inside));
    }
}
