//! Leadership and members of the cluster.

use kv_store::api::{Leadership, MemberChange, Members, ResponseBody};
use kv_store::ops::Write;
use kv_store::protocol::RosterChange;
use kv_store::{Details, Effect};

use crate::api::Detailed;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

/// # Members and leadership
impl Client {
    /// Transfers the leadership to node `to`, or to the most up-to-date follower (§3.10), and returns the new leader. It is no
    /// error if `to` is the leader already. Writes are delayed meanwhile, not rejected.
    pub async fn transfer_leadership(&self, to: Option<u64>) -> Result<Leadership, Error> {
        match self.call(CallRequest::TransferLeadership { to }, self.deadline()).await? {
            (ResponseBody::Leadership(leadership), _) => Ok(leadership),
            (other, _) => Err(unexpected(&other).in_doubt(true)),
        }
    }

    /// The members, after all changes of the membership that were acknowledged before.
    pub async fn members(&self) -> Result<Members, Error> {
        Ok(self.members_with_addresses().await?.found)
    }

    /// The same with the address of each member: [`Details::members`].
    pub async fn members_with_addresses(&self) -> Result<Detailed<Members>, Error> {
        match self.call(CallRequest::Members, self.deadline()).await? {
            (ResponseBody::Members(found), payload) => Ok(Detailed { found, details: Details::from_payload(&payload) }),
            (other, _) => Err(unexpected(&other)),
        }
    }

    /// Changes the roster, and returns whether that was possible. For the gateway.
    pub async fn change_roster(&self, change: RosterChange) -> Result<bool, Error> {
        Ok(self.write_op(Write::Roster(Box::new(change))).await?.effect == Effect::Set { set: true })
    }

    /// Changes the members (§4), one change at a time, and returns the new ones. It is no error if the change was made before,
    /// such as to add an existing member.
    pub async fn change_members(&self, change: MemberChange) -> Result<Members, Error> {
        Ok(self.change_members_with_addresses(change).await?.found)
    }

    /// The same with the address of each member: [`Details::members`].
    pub async fn change_members_with_addresses(&self, change: MemberChange) -> Result<Detailed<Members>, Error> {
        let removed = if let MemberChange::Remove { id } = change { Some(id) } else { None };
        match self.call(CallRequest::ChangeMembers { change }, self.deadline()).await {
            Ok((ResponseBody::Members(found), payload)) => {
                Ok(Detailed { found, details: Details::from_payload(&payload) })
            }
            Ok((other, _)) => Err(unexpected(&other).in_doubt(true)),
            // The member may be unknown because an earlier attempt, whose response was lost, has removed it.
            Err(error) if error.kind() == ErrorKind::Invalid && error.maybe_applied() => {
                let members = self.members_with_addresses().await?;
                let Members { voters, learners, .. } = &members.found;
                let is_removed = removed.is_some_and(|id| !voters.contains(&id) && !learners.contains(&id));
                if is_removed { Ok(members) } else { Err(error) }
            }
            Err(error) => Err(error),
        }
    }
}
