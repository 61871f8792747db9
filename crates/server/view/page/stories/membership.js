// The story of a new member, which becomes a voter through a joint configuration.

/** @import {Stage} from '#stories/stage' */
import { majorityOf } from '#model/world';
import { html } from '#text/markup';
import { tile } from '#text/words';

/** @param {Stage} stage */
export async function newMember(stage) {
  const { cluster } = stage;
  await stage.ask(
    html`Servers cannot all switch to a new list of voters at the same instant. In between, a majority of the old list
      and one of the new might decide differently. So the cluster passes through a <em>joint configuration</em>, which
      needs both.`,
    'Add a server',
  );
  await stage.restore();
  const from = await cluster.now();
  const { added: id = 0 } = await stage.act({ do: 'add' });
  const { members } = await stage.leader(
    ({ members }) => members.voters.includes(id) && !members.old_voters,
    `the promotion of n${id} to a voter`,
  );
  const joint = await stage.expect('the joint configuration', () =>
    cluster.eventsSince('members', from).find((one) => one.members.old_voters && one.members.voters.includes(id)),
  );
  const then = cluster.history.worldAt(joint.t);
  const entry = tile({ index: joint.index, term: then.server(joint.node).term }, then);
  cluster.replay(from);
  await stage.ask(
    html`${stage.chip(id)} joined as a learner and copied the log. Then ${entry} made the
      configuration joint, and the next entry ended that. A majority is now ${majorityOf(members.voters)} of
      ${members.voters.length}. A removal takes the same two steps.`,
    `Remove n${id} again`,
  );
  const removal = await cluster.now();
  await stage.retry(() => stage.act({ do: 'remove', id }));
  const last = await stage.leader(
    ({ members }) => !members.voters.includes(id) && !members.old_voters,
    `the removal of n${id}`,
  );
  cluster.replay(removal);
  return html`The cluster has ${last.members.voters.length} voters again. Configurations are entries in the log like any
    other, so it could accept writes throughout.`;
}
