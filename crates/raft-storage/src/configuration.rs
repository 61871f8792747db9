//! The encoding of a configuration, in entries, snapshots and the formation.
//! ```text
//! count of members (4), then each in rising order of ID:
//!     ID (8), disk ID (16), size of the address (4), address (UTF-8)
//! the rest is absent if all members are voters, without read leases and at feature level 0
//! for each member in the same order, its role (1):
//!     0 voter, 1 incoming, 2 outgoing, 3 and 4 outgoing and then a learner, 5 and 6 learner;
//!     4 and 6 are promoted automatically; after 3 and 4 the learner's disk ID (16), size of its address (4), address
//! with read leases or at a feature level above 0: duration of a read lease in ns (8; 0: no leases)
//! at a feature level above 0: the level (4)
//! ```
//! A configuration is always the last field of its record, so the first version's, which had voters only, is one
//! without roles.

use std::time::Duration;

use raft_core::{Configuration, DiskId, Learner, Member, MemberRole, NodeId};

use crate::codec::Fields;

const VOTER: u8 = 0;
const INCOMING: u8 = 1;
const OUTGOING: u8 = 2;
const OUTGOING_THEN_LEARNER: u8 = 3;
const OUTGOING_THEN_VOTER_TO_BE: u8 = 4;
const LEARNER: u8 = 5;
const VOTER_TO_BE: u8 = 6;

/// Appends the configuration to the record that it ends.
pub(crate) fn encode_configuration(configuration: &Configuration, bytes: &mut Vec<u8>) {
    let count = u32::try_from(configuration.members().count()).expect("a cluster has few members");
    bytes.extend_from_slice(&count.to_le_bytes());
    for (id, member) in configuration.members() {
        bytes.extend_from_slice(&id.as_u64().to_le_bytes());
        encode_member(member, bytes);
    }
    let (read_lease, level) = (configuration.read_lease(), configuration.feature_level());
    let is_plain = read_lease.is_none() && level == 0;
    if is_plain && configuration.member_roles().all(|(_, _, role)| *role == MemberRole::Voter) {
        return;
    }
    for (_, _, role) in configuration.member_roles() {
        encode_role(role, bytes);
    }
    if !is_plain {
        let lease_ns = u64::try_from(read_lease.unwrap_or_default().as_nanos()).unwrap_or(u64::MAX);
        bytes.extend_from_slice(&lease_ns.to_le_bytes());
    }
    if level > 0 {
        bytes.extend_from_slice(&level.to_le_bytes());
    }
}

fn encode_member(member: &Member, bytes: &mut Vec<u8>) {
    bytes.extend_from_slice(&member.disk.0.to_le_bytes());
    let address_bytes = u32::try_from(member.address.len()).expect("an address is short");
    bytes.extend_from_slice(&address_bytes.to_le_bytes());
    bytes.extend_from_slice(member.address.as_bytes());
}

fn encode_role(role: &MemberRole, bytes: &mut Vec<u8>) {
    bytes.push(match role {
        MemberRole::Voter => VOTER,
        MemberRole::Incoming => INCOMING,
        MemberRole::Outgoing { then: None } => OUTGOING,
        MemberRole::Outgoing { then: Some(Learner { becomes_voter: false, .. }) } => OUTGOING_THEN_LEARNER,
        MemberRole::Outgoing { then: Some(Learner { becomes_voter: true, .. }) } => OUTGOING_THEN_VOTER_TO_BE,
        MemberRole::Learner { becomes_voter: false } => LEARNER,
        MemberRole::Learner { becomes_voter: true } => VOTER_TO_BE,
    });
    if let MemberRole::Outgoing { then: Some(learner) } = role {
        encode_member(&learner.member, bytes);
    }
}

/// Decodes a configuration up to the end of the record; `None` if it is invalid.
pub(crate) fn take_configuration(fields: &mut Fields<'_>) -> Option<Configuration> {
    let mut members: Vec<(NodeId, Member)> = Vec::new();
    let count = fields.take_u32()?;
    for _ in 0..count {
        let id = NodeId::new(fields.take_u64()?)?;
        if members.last().is_some_and(|(last, _)| *last >= id) {
            return None;
        }
        members.push((id, take_member(fields)?));
    }
    if fields.is_empty() {
        return Some(Configuration::of_voters(members));
    }
    let mut roles = Vec::new();
    for _ in &members {
        roles.push(take_role(fields)?);
    }
    let mut read_lease = if fields.is_empty() { None } else { Some(Duration::from_nanos(fields.take_u64()?)) };
    let mut level = 0;
    if !fields.is_empty() {
        level = fields.take_u32().filter(|level| *level > 0)?;
        read_lease = read_lease.filter(|lease| !lease.is_zero());
    }
    if read_lease.is_none() && level == 0 && roles.iter().all(|role| *role == MemberRole::Voter) {
        return None;
    }
    let with_roles = members.into_iter().zip(roles).map(|((id, member), role)| (id, (member, role)));
    let configuration = Configuration::new(with_roles.collect()).ok()?;
    Some(configuration.with_read_lease(read_lease).with_feature_level(level))
}

fn take_member(fields: &mut Fields<'_>) -> Option<Member> {
    let disk = DiskId(fields.take_u128()?);
    let address_bytes = usize::try_from(fields.take_u32()?).ok()?;
    let address = std::str::from_utf8(fields.take_bytes(address_bytes)?).ok()?.to_owned();
    Some(Member { disk, address })
}

fn take_role(fields: &mut Fields<'_>) -> Option<MemberRole> {
    Some(match fields.take_u8()? {
        VOTER => MemberRole::Voter,
        INCOMING => MemberRole::Incoming,
        OUTGOING => MemberRole::Outgoing { then: None },
        kind @ (OUTGOING_THEN_LEARNER | OUTGOING_THEN_VOTER_TO_BE) => {
            let becomes_voter = kind == OUTGOING_THEN_VOTER_TO_BE;
            MemberRole::Outgoing { then: Some(Learner { member: take_member(fields)?, becomes_voter }) }
        }
        LEARNER => MemberRole::Learner { becomes_voter: false },
        VOTER_TO_BE => MemberRole::Learner { becomes_voter: true },
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn every_role() -> Configuration {
        let member = |disk: u128| Member { disk: DiskId(disk), address: format!("h{disk}:1") };
        let then = |becomes_voter| Some(Learner { member: member(99), becomes_voter });
        let roles = [
            MemberRole::Voter,
            MemberRole::Incoming,
            MemberRole::Outgoing { then: None },
            MemberRole::Outgoing { then: then(false) },
            MemberRole::Outgoing { then: then(true) },
            MemberRole::Learner { becomes_voter: false },
            MemberRole::Learner { becomes_voter: true },
        ];
        let members = (1_u64..).zip(roles);
        let members = members.map(|(id, role)| (NodeId::new(id).unwrap(), (member(id.into()), role)));
        Configuration::new(members.collect()).unwrap()
    }

    fn encoded(configuration: &Configuration) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_configuration(configuration, &mut bytes);
        bytes
    }

    fn decoded(bytes: &[u8]) -> Option<Configuration> {
        let mut fields = Fields::new(bytes);
        take_configuration(&mut fields).filter(|_| fields.is_empty())
    }

    #[test]
    fn every_role_round_trips() {
        let configuration = every_role();
        let bytes = encoded(&configuration);
        assert_eq!(decoded(&bytes), Some(configuration));
        // The format never changes: seven members of 32 bytes, then their roles.
        let then = [&[99][..], &[0; 15], &[5, 0, 0, 0], b"h99:1"].concat();
        let roles = [&[0, 1, 2, 3][..], &then, &[4], &then, &[5, 6]].concat();
        let first = [&[7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1][..], &[0; 15], &[4, 0, 0, 0], b"h1:1"].concat();
        assert_eq!((&bytes[..first.len()], &bytes[4 + 7 * 32..]), (&first[..], &roles[..]));
        assert_eq!(decoded(&encoded(&Configuration::default())), Some(Configuration::default()));
    }

    #[test]
    fn a_read_lease_round_trips() {
        let lease = Some(Duration::from_millis(100));
        let one =
            Configuration::of_voters([(NodeId::new(1).unwrap(), Member { disk: DiskId(1), address: "h".to_owned() })]);
        for configuration in [one.with_read_lease(lease), every_role().with_read_lease(lease)] {
            let bytes = encoded(&configuration);
            assert_eq!(decoded(&bytes), Some(configuration.clone()));
            // The format never changes: nanoseconds at the end.
            assert_eq!(bytes[bytes.len() - 8..], 100_000_000_u64.to_le_bytes());
            assert_eq!(decoded(&bytes[..bytes.len() - 1]), None, "cut");
        }
    }

    #[test]
    fn a_feature_level_round_trips() {
        let one =
            Configuration::of_voters([(NodeId::new(1).unwrap(), Member { disk: DiskId(1), address: "h".to_owned() })]);
        for lease in [None, Some(Duration::from_millis(100))] {
            for configuration in [one.clone(), every_role()] {
                let configuration = configuration.with_read_lease(lease).with_feature_level(300);
                let bytes = encoded(&configuration);
                assert_eq!(decoded(&bytes), Some(configuration));
                // The format never changes: the lease, or 0, and the level.
                let lease_ns = u64::try_from(lease.unwrap_or_default().as_nanos()).unwrap();
                let end = [&lease_ns.to_le_bytes()[..], &300_u32.to_le_bytes()].concat();
                assert_eq!(bytes[bytes.len() - 12..], end);
                assert_eq!(decoded(&bytes[..bytes.len() - 1]), None, "cut");
            }
        }
    }

    #[test]
    fn truncated_or_changed_bytes_never_decode_to_the_same_configuration() {
        let (configuration, bytes) = (every_role(), encoded(&every_role()));
        for end in 0..bytes.len() {
            // Truncated right after the members, it is a valid configuration of the first version.
            let found = decoded(&bytes[..end]);
            assert!(found.as_ref() != Some(&configuration), "cut at {end}");
            assert!(found.is_none_or(|found| found.voters().count() == found.members().count()), "cut at {end}");
        }
        for at in 0..bytes.len() {
            for flipped in [1, 0x80, 0xff] {
                let mut changed = bytes.clone();
                changed[at] ^= flipped;
                assert_ne!(decoded(&changed), Some(configuration.clone()), "byte {at} ^ {flipped}");
            }
        }
        let member = Member { disk: DiskId(1), address: String::new() };
        let one = encoded(&Configuration::of_voters([(NodeId::new(1).unwrap(), member)]));
        assert_eq!(decoded(&[&one[..], &[LEARNER]].concat()), None, "no voters");
        assert_eq!(decoded(&[&one[..], &[VOTER]].concat()), None, "roles are absent if all vote");
    }
}
