//! How a guard shows that it has fired. No match here has a catch-all arm, so each new event, failure or error must be
//! given its row in the table, or none.

use crate::error::{NodeError, StartError};
use crate::messages::answer::Failure;
use crate::observe::event::NodeEvent;
use raft_net::HandshakeRefusal;
use raft_storage::OpenError;

use super::Guard;

impl Guard {
    /// The guard that a line of the log reports.
    #[must_use]
    pub const fn of_event(event: &NodeEvent) -> Option<Self> {
        match event {
            NodeEvent::DiskFull => Some(Self::SpaceRefusal),
            NodeEvent::Quarantined { .. }
            | NodeEvent::Unsound { .. }
            | NodeEvent::Diverged { .. }
            | NodeEvent::StatesDiffer { .. } => Some(Self::Quarantine),
            NodeEvent::StateLost { .. } => Some(Self::StateLoss),
            NodeEvent::DiskOutdated { .. } => Some(Self::Mark),
            NodeEvent::Forked { .. } => Some(Self::Fork),
            NodeEvent::ClusterCopied { .. } => Some(Self::CopyRejection),
            NodeEvent::DamageFound { .. }
            | NodeEvent::DirectoryLost { .. }
            | NodeEvent::DamageMended { .. }
            | NodeEvent::EntryUnreadable { .. }
            | NodeEvent::FileLost { .. } => Some(Self::Repair),
            NodeEvent::BelowFeatureLevel { .. } => Some(Self::VersionRejection),
            NodeEvent::NotAdmitted { .. } | NodeEvent::CannotForm { .. } | NodeEvent::Contested { .. } => {
                Some(Self::StrangerRejection)
            }
            NodeEvent::ForeignDisk { .. } | NodeEvent::Displaced { .. } => Some(Self::DiskRejection),
            NodeEvent::Removed => Some(Self::Retirement),
            NodeEvent::Moved { .. } => Some(Self::Relocation),

            // Each refusal is judged as an answer, where its own wait is known.
            NodeEvent::Overloaded { .. } => None,

            // These only report or warn, and whatever has failed is tried again.
            NodeEvent::WaitsForMembers { .. }
            | NodeEvent::Formed { .. }
            | NodeEvent::AsksToJoin { .. }
            | NodeEvent::ListIgnored { .. }
            | NodeEvent::Protocol { .. }
            | NodeEvent::SnapshotTaken { .. }
            | NodeEvent::SnapshotNotTaken { .. }
            | NodeEvent::SnapshotNotReceived { .. }
            | NodeEvent::SnapshotNotRead { .. }
            | NodeEvent::LogNotRead { .. }
            | NodeEvent::FilesForbidden { .. }
            | NodeEvent::FilesIntact
            | NodeEvent::FilesSetAside { .. }
            | NodeEvent::PeerTooOld { .. }
            | NodeEvent::DiskHasSpace
            | NodeEvent::Healed { .. }
            | NodeEvent::HeldTooLate { .. }
            | NodeEvent::PrefersLeader { .. }
            | NodeEvent::CatchingUp(_)
            | NodeEvent::CaughtUp { .. }
            | NodeEvent::ReceivingSnapshot { .. }
            | NodeEvent::EntriesBlocked { .. }
            | NodeEvent::LeaderLags { .. }
            | NodeEvent::FieldDropped { .. }
            | NodeEvent::VersionsDiffer { .. }
            | NodeEvent::FieldsDiffer { .. }
            | NodeEvent::StateChanges { .. }
            | NodeEvent::CannotServe(_)
            | NodeEvent::ServesAgain
            | NodeEvent::OverloadOver { .. } => None,
        }
    }

    /// The guard that has refused a request.
    #[must_use]
    pub const fn of_failure(failure: Failure) -> Option<Self> {
        match failure {
            Failure::Overloaded => Some(Self::Shedding),
            Failure::NoSpace => Some(Self::SpaceRefusal),

            // These say what is the case, or what is wrong with the request.
            Failure::NoLeader
            | Failure::NotLeader
            | Failure::LeaderChanged
            | Failure::Overwritten
            | Failure::Timeout
            | Failure::TooLarge
            | Failure::Stopping
            | Failure::NotAVoter
            | Failure::NobodyToSucceed
            | Failure::TransferUnderWay
            | Failure::SuccessorNotElected
            | Failure::ChangeRefused(_)
            | Failure::NotMet { .. }
            | Failure::NotBegun
            | Failure::CopyLost
            | Failure::Removed => None,
        }
    }

    /// The guard that has stopped a node.
    #[must_use]
    pub const fn of_exit(error: &NodeError) -> Self {
        match error {
            NodeError::Disk(_) => Self::WriteExit,
            NodeError::DiskOutdated => Self::Mark,
            NodeError::Restore(_) | NodeError::Machine(_) | NodeError::Panicked | NodeError::Repeated(_) => {
                Self::DataExit
            }
        }
    }

    /// The guard that has kept a node from starting.
    #[must_use]
    pub const fn of_refused_start(error: &StartError) -> Self {
        match error {
            StartError::Storage(OpenError::Write(_)) => Self::WriteExit,
            StartError::FeatureLevel { .. } => Self::VersionRejection,
            StartError::StateLost { .. } => Self::StateLoss,
            StartError::Storage(_)
            | StartError::Protocol(_)
            | StartError::NoCluster
            | StartError::NotInCluster { .. }
            | StartError::PortUnknown { .. }
            | StartError::FormationLost
            | StartError::Restore(_)
            | StartError::MachineNotEmpty { .. }
            | StartError::Machine(_)
            | StartError::ForeignMachine { .. }
            | StartError::CannotAcceptPeers
            | StartError::OpenToPeers
            | StartError::Listen { .. }
            | StartError::System { .. } => Self::DataExit,
        }
    }

    /// The guard that has rejected a handshake.
    ///
    /// # Panics
    /// For a refusal that is missing here. That enum is open to other crates, so only clippy can list it.
    #[must_use]
    pub fn of_rejection(refusal: &HandshakeRefusal) -> Self {
        match refusal {
            HandshakeRefusal::VersionUnsupported { .. } | HandshakeRefusal::BelowFeatureLevel { .. } => {
                Self::VersionRejection
            }
            HandshakeRefusal::ForeignDisk { .. } => Self::DiskRejection,
            HandshakeRefusal::RunsTwice { .. } => Self::CloneRejection,
            HandshakeRefusal::Starting => Self::Deferral,
            HandshakeRefusal::TooManyConnections { .. } => Self::Shedding,
            HandshakeRefusal::WrongCluster { .. }
            | HandshakeRefusal::WrongNode { .. }
            | HandshakeRefusal::UnknownPeer { .. }
            | HandshakeRefusal::PeersNotServedHere
            | HandshakeRefusal::ClientsNotServedHere
            | HandshakeRefusal::NotOurProtocol
            | HandshakeRefusal::TlsRequired
            | HandshakeRefusal::CertificateRequired
            | HandshakeRefusal::PeerCertificateRequired
            | HandshakeRefusal::OtherHost => Self::StrangerRejection,
            _ => unreachable!("{refusal:?} has no guard"),
        }
    }
}
