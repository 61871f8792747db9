// What each sentence of the page claims about the cluster. A sentence without a line here fails its test.
//
// The facts are worked out here from the servers' fields and the events, without the page's own conclusions.

const majority = (ids) => (ids.length >> 1) + 1;
const termAt = ({ base, log }, index) =>
  index === base.index ? base.term : log.find((run) => run.index <= index && index < run.index + run.count)?.term;
const endOf = ({ base, log }) => (log.length > 0 ? log.at(-1).index + log.at(-1).count - 1 : base.index);
const votersOf = ({ members: { voters, old_voters = [] } }) => [...new Set([...voters, ...old_voters])];
const runs = (server) => server.process === 'running' && !server.gap;
const leads = (server, term = server.term) => server.role === 'leader' && server.term === term;
const asks = (server) => server.role.endsWith('candidate');
const sameIds = (a, b) => String(a.map(({ id }) => id).sort()) === String(b.map(({ id }) => id).sort());

export const lastOf = (server) => ({ index: endOf(server), term: termAt(server, endOf(server)) });
const isBehind = (a, b) => (a.term === b.term ? a.index < b.index : a.term < b.term);

export class Facts {
  constructor(history, t) {
    this.history = history;
    this.t = t;
    this.world = history.worldAt(t);
    this.all = this.world.shown();
  }

  /** The latest event of a server. */
  last(server, type, isWanted = () => true) {
    return this.history.events.findLast(
      (one) => one.t <= this.t && one.node === server.id && one.type === type && isWanted(one),
    );
  }

  heard(server, peer, kind) {
    return this.last(server, 'receive', (one) => one.peer === peer.id && kind.test(one.message.kind))?.message;
  }

  /** Whether a leader's message has reached a server within so many milliseconds before a time. */
  hearsLeader(server, ms, t = this.t) {
    const isOfLeader = ({ kind, term }) =>
      /^(Heartbeat|AppendEntries|InstallSnapshot)$/.test(kind) && term === server.term;
    return this.last(server, 'receive', (one) => isOfLeader(one.message))?.t > t - ms * 1_000;
  }

  isCut = (a, b) => this.world.cuts.has(`${a.id}>${b.id}`);
  reaches = (a, b) => runs(b) && !this.isCut(a, b) && !this.isCut(b, a);
  trip = (a, b) => (this.world.delays.get(`${a.id}>${b.id}`) ?? 0) + (this.world.delays.get(`${b.id}>${a.id}`) ?? 0);
  voters = (server) => votersOf(server).map((id) => this.world.server(id));

  /** Whether a test holds for a majority of each of a server's lists of voters. */
  most({ members: { voters, old_voters = voters } }, test) {
    return [voters, old_voters].every((ids) => ids.filter((id) => test(this.world.server(id))).length >= majority(ids));
  }

  reachesMost = (server, ms = Infinity) =>
    this.most(server, (one) => this.reaches(server, one) && this.trip(server, one) <= ms);
  takes = (server, ms) => this.reachesMost(server, ms) && !this.reachesMost(server, ms - 1);
  hasLeader = () => this.all.some((one) => runs(one) && leads(one));
  holds = (server, { index, term }) => termAt(server, index) === term;
  stores = (server, entry) =>
    entry.index <= server.base.index || (this.holds(server, entry) && entry.index <= server.synced);

  /** Whether a server's commit index has ever covered an entry. */
  isCommitted(entry) {
    const commit = this.history.events.find(({ type, index }) => type === 'commit' && index >= entry.index);
    return commit?.t <= this.t && this.holds(this.history.worldAt(commit.t).server(commit.node), entry);
  }

  /** The request that sets a value, and the last entry for it at any time. No two writes have the same value. */
  writeOf(value) {
    const sets = ({ command }) => command?.value === String(value);
    const { events } = this.history;
    const appends = events.filter(({ type, entries }) => type === 'append' && entries.some(sets));
    const request = events.find((event) => event.type === 'request' && sets(event));
    return { request, appended: appends[0]?.t, entry: appends.at(-1)?.entries.find(sets) };
  }

  isEntryOf(value, { index, term }) {
    const { entry } = this.writeOf(value);
    return entry.index === index && entry.term === term;
  }

  /** What the client of a write has got by now, unless it has succeeded or still waits. */
  failureOf({ request }) {
    const isEnd = ({ type, id, fault }) => (type === 'response' && id === request.id) || fault === 'kill';
    const end = this.history.events.find((one) => one.t >= request.t && one.node === request.node && isEnd(one));
    if (!(end?.t <= this.t)) return undefined;
    return end.fault ? 'no answer' : end.error && 'an error';
  }

  /** Whether the server of a write has been paused before it responded. */
  wasStalled({ request }) {
    const isEnd = ({ type, id, fault }) => (type === 'response' && id === request.id) || fault === 'pause';
    const end = this.history.events.find((one) => one.t >= request.t && one.node === request.node && isEnd(one));
    return end?.fault === 'pause' && end.t <= this.t;
  }

  /** Whether a majority has an entry on disk, by the configuration of one that has committed it. */
  isOnMost = (entry) =>
    this.all.some((one) => one.commit >= entry.index && this.most(one, (other) => this.stores(other, entry)));
}

/** In a pattern, S stands for a server, L for a list of servers, E for an entry, and N for a number. */
export const CLAIMS = compile({
  // Elections.
  '^The election timer of S runs out\\. It was set to a random time, N ms': (f, s, ms) =>
    s.role === 'follower' &&
    s.timer.t + s.timer.us <= f.t + 1_002 &&
    ms >= 150 &&
    ms <= 300 &&
    !f.hearsLeader(s, ms - 2),
  '^(?:The election timer of |The wait of )?S .*first asks whether it could win': (_, s) => s.role === 'pre-candidate',
  '^S times out after N ms, but the replies of a majority take N ms': (f, s, ms, trip) =>
    asks(s) && ms <= trip && f.takes(s, trip),
  '^The votes of term N are split between L': (f, term, rivals) =>
    rivals.every((one) => one.term === term && one.vote === one.id) &&
    !f.all.some((one) => f.last(one, 'role', (e) => leads(e, term))),
  '^S has timed out without': (_, s) => s.role === 'pre-candidate',
  '^S (?:could win|is the leader’s transfer target).* starts term N': (_, s, term) =>
    s.role === 'candidate' && s.term === term && s.vote === s.id,
  '^With N of N votes, S leads term N\\. It appends a no-op, E': (f, votes, all, s, term, entry) =>
    leads(s, term) &&
    f.holds(s, entry) &&
    votes <= all &&
    f.voters(s).filter((one) => f.last(one, 'term', (e) => e.term === term && e.vote === s.id) || one === s).length >=
      votes &&
    votes >= majority(s.members.voters),
  'S cannot win, and is a follower again': (_, s) => s.role === 'follower',
  '^S learns that term N has begun': (_, s, term) => s.role === 'follower' && s.term === term,
  '^S hears from the leader of term N': (_, s, term) =>
    s.role === 'follower' && s.term === term && s.leader !== undefined,
  '^S is no longer a voter': (_, s) => !leads(s) && !votersOf(s).includes(s.id),
  '^S has not heard from a majority': (_, s) => s.role === 'follower',
  '^The disk of S is stalled': (_, s) => s.role === 'follower',
  '^Connections to S are refused': (_, s) => s.process === 'killed',
  '^S .*would vote for S': (f, s, other) => f.heard(s, other, /^PreVote$/),
  '^S grants its only vote of term N to S': (f, s, term, other) =>
    s.term === term &&
    s.vote === other.id &&
    (s.leader || !isBehind(f.heard(s, other, /^RequestVote$/).last, lastOf(s))),
  '^S denies .* it is the leader itself': (_, s) => leads(s),
  '^S denies .* recently heard from a leader': (f, s) => !leads(s) && f.hearsLeader(s, 300),
  '^S denies .* term N has already begun': (_, s, term) => s.term >= term,
  '^S denies .* one vote in term N, and gave it to itself': (_, s, term) => s.term === term && s.vote === s.id,
  '^S denies .* one vote in term N, and gave it to S': (_, s, term, other) => s.term === term && s.vote === other.id,
  '^S denies S .* its own log is more up-to-date': (f, s, other) =>
    isBehind(f.heard(s, other, /Vote$/).last, lastOf(s)),
  '^S denies S .* no longer a member': (_, s, other) => !votersOf(s).includes(other.id),
  '^S transfers leadership: it asks S': (f, s, other) =>
    f.last(s, 'send', (e) => e.message.kind === 'TimeoutNow').peer === other.id,

  // Faults.
  'S,? is killed': (_, s) => s.process === 'killed',
  'S,? is paused': (_, s) => s.process === 'paused',
  'The leader, S,': (_, s) => leads(s),
  '^S resumes': (_, s) => runs(s),
  '^S is back, as a ([a-z-]+) in term N': (_, s, role, term) => runs(s) && s.role === role && s.term === term,
  '^All links work': (f) => f.world.cuts.size + f.world.delays.size === 0,
  '^Some links work': (f) => f.world.cuts.size + f.world.delays.size > 0,
  'links now take N ms longer': (f, ms) => [...f.world.delays.values()].includes(ms),
  'links have no delay': (f) => f.all.some((a) => f.all.some((b) => a !== b && f.trip(a, b) === 0)),
  '^The marked links are cut': (f) => f.world.cuts.size > 0,
  'the leader, S, no longer reach L': (f, s, others) => leads(s) && others.every((one) => f.isCut(s, one)),
  '^The network splits into groups': (f) =>
    !f.all.some((a) => f.most({ members: f.world.members() }, (b) => !f.isCut(a, b))),
  '^The network cuts L off from the majority': (f, few) =>
    f.most({ members: f.world.members() }, (a) => few.every((b) => f.isCut(a, b) && f.isCut(b, a))),
  '^The network drops the (\\w+) from S to S': (f, kind, from, to) => {
    const { sent } = f.last(from, 'lost', (one) => one.sent);
    const count = (type, a, b) =>
      f.history.events.filter((e) => e.type === type && e.node === a.id && e.peer === b.id && e.message.kind === kind)
        .length;
    return sent <= f.t && count('receive', to, from) < count('send', from, to);
  },

  // Logs and members.
  '^The logs conflict: S has N of term N, but the leader has sent E': (f, s, index, term, entry) =>
    f.holds(s, { index, term }) && entry.index === index && entry.term !== term && !f.isCommitted({ index, term }),
  '^S appends the leader’s entr\\w+ E': (f, s, entry) => f.holds(s, entry),
  '^S catches up: it appends .* E, which': (f, s, entry) => f.holds(s, entry) && f.isCommitted(entry),
  '^S rejects what should follow E': (f, s, entry) => !f.holds(s, entry),
  '^S rejects .* its log ends at index N': (_, s, index) => endOf(s) === index,
  '^S needs entries that S has compacted': (_, _follower, s) => leads(s) && s.base.index > 0,
  '^S (?:installs the snapshot|has a snapshot).* up to E': (f, s, entry) =>
    s.base.index === entry.index && f.holds(s, entry),
  '^S installs .* discards N, which was never': (f, s, index) =>
    !f.isCommitted({ index, term: termAt(f.history.worldAt(f.last(s, 'snapshot').t - 1).server(s.id), index) }),
  '^S is asked for a snapshot': (f, s) => f.last(s, 'request').kind === 'backup',
  '^S appends E, a joint configuration': (f, s, entry) => leads(s) && f.holds(s, entry) && s.members.old_voters,
  'S appends E, the new one: a majority is now N of N': (f, s, entry, most, all) =>
    f.holds(s, entry) &&
    !s.members.old_voters &&
    s.members.voters.length === all &&
    majority(s.members.voters) === most,
  '^With E, S adds L as a learner': (f, entry, s, added) =>
    f.holds(s, entry) && added.every(({ id }) => s.members.learners.includes(id)),

  // Requests.
  '^A client asks S to (?:set \\S+ to \\d+\\.$|read\\. It must first)': (_, s) => leads(s),
  '^A client asks S .* knows none': (_, s) => s.leader === undefined,
  '^A client asks S .* (?:forwards that to|so it asks) S': (_, s, leader) => s.leader === leader.id && !leads(s),
  '^S appends entr\\w+ E.* but cannot commit': (f, s, entry) => leads(s) && f.holds(s, entry) && !f.reachesMost(s),
  '^S appends entr\\w+ E.* until that is committed': (f, s, entry) =>
    leads(s) && f.holds(s, entry) && !f.isCommitted(entry),
  '^S has nothing to write, and appends a no-op, E': (f, s, entry) => leads(s) && f.holds(s, entry),
  '^The log of S matches .* appends E too': (f, s, entry) => f.holds(s, entry),
  '^E is on the disks of a majority': (f, entry) => f.isCommitted(entry) && f.isOnMost(entry),
  'So S learns that E is committed, and applies it': (f, s, entry) => f.holds(s, entry) && s.applied >= entry.index,
  '^S has (?:applied|heard) .*(?:report success|and responds)': (f, s) => f.last(s, 'response', (one) => !one.error),
  '^S answers the \\w+ with an error': (f, s) => f.last(s, 'response', (one) => one.error),
  '^S answers the \\w+ with an error\\. It reaches': (f, s) => !f.reachesMost(s),
  '^The client that asked to set x to N got (an error|no answer)': (f, value, failure) =>
    f.failureOf(f.writeOf(value)) === failure || (failure === 'no answer' && f.wasStalled(f.writeOf(value))),
  'to N got .* Its write has reached no log, and never': (f, value) => !f.writeOf(value).entry,
  'to N got .* no leader has appended it so far': (f, value) => !(f.writeOf(value).appended <= f.t),
  'to N got .* (?:lost on its way to the leader|did not append it), and never': (f, value) => !f.writeOf(value).entry,
  'to N got .* a leader can still commit entry E': (f, value, entry) =>
    f.isEntryOf(value, entry) && !f.isCommitted(entry),
  'to N got .* has taken effect all the same: entry E': (f, value, entry) =>
    f.isEntryOf(value, entry) && f.isCommitted(entry),
  'to N got .* never takes effect: .* entry N of term N': (f, value, index, term) =>
    f.isEntryOf(value, { index, term }) && !new Facts(f.history, Infinity).isCommitted({ index, term }),
  '^S logs: “(.*)”': (f, s) => f.last(s, 'note'),

  // The cluster as a whole.
  '^S leads term N': (_, s, term) => runs(s) && leads(s, term),
  '^S leads .* does not know that S has reached term N': (_, s, other, term) => other.term === term && term > s.term,
  'S still believes that it leads term N': (_, s, term) => leads(s, term),
  '^S leads .* reaches no majority': (f, s) => !f.reachesMost(s),
  '^S leads .* replies of a majority take N ms': (f, s, ms) => f.takes(s, ms),
  '^S leads term \\d+ without L.* writes continue': (f, s, absent) =>
    sameIds(
      absent,
      f.voters(s).filter((one) => !f.reaches(s, one)),
    ) && f.most(s, (one) => f.reaches(s, one) && one.term <= s.term),
  '^S leads .* keep the others from starting an election': (f, s) =>
    f.voters(s).every((one) => f.reaches(s, one) && one.term <= s.term && (one === s || one.role === 'follower')),
  '^S leads .* the only voter': (_, s) => String(votersOf(s)) === String(s.id),
  '(?:while|\\.) L asks? for votes\\.$': (_, servers) => servers.every((one) => runs(one) && asks(one)),
  '^There is no leader': (f) => !f.hasLeader(),
  'so writes fail': (f) => !f.hasLeader() && !f.all.some((one) => runs(one) && f.reachesMost(one)),
  'The votes of a majority take N ms': (f, ms) => f.all.some((one) => f.takes(one, ms)),
  'runs out first will ask for votes': (f) => !f.all.some((one) => runs(one) && asks(one)),
  'There are no events from L': (_, servers) => servers.every(({ gap }) => gap),

  // What the reader has clicked.
  '^S is not running': (_, s) => !runs(s),
  '^S is a ([a-z-]+) in term N.* ends at index N, committed up to N': (_, s, role, term, end, commit) =>
    s.role === role.replace('learner', 'follower') && s.term === term && endOf(s) === end && s.commit === commit,
  '^From S to S the link is cut': (f, a, b) => f.isCut(a, b),
  '^From S to S (?:a message takes|no arrival)': (f, a, b) => !f.isCut(a, b),
  '^Entry E .* In the log of L\\. (Not committed|Committed)': (f, entry, holders, fate) =>
    holders.every((one) => f.holds(one, entry)) && f.isCommitted(entry) === (fate === 'Committed'),
  '^S knows that S has its log up to index N on disk': (f, s, other, index) =>
    leads(s) && (other.term > s.term || index <= s.base.index || f.stores(other, { index, term: termAt(s, index) })),
  '^(\\w+) from S to S.*, (?:on its way|lost|its arrival)': (f, kind, from, to) =>
    f.last(from, 'send', ({ peer, message }) => peer === to.id && message.kind === kind),
});

/** Turns a table of forms and their checks into claims. */
export function compile(table) {
  const parts = {
    S: '(n\\d+)',
    L: '(n\\d+(?:(?:, | and )n\\d+)*)',
    E: '(\\d+@\\d+)',
    N: '([\\d.]*\\d)',
    V: '«(\\w)»',
  };
  return Object.entries(table).map(([form, holds]) => {
    const kinds = form.match(/(?<!\\)\b[SLENV]\b|\((?!\?)/g) ?? [];
    return { form, holds, kinds, pattern: new RegExp(form.replace(/(?<!\\)\b[SLENV]\b/g, (kind) => parts[kind])) };
  });
}

function parse(kind, text, world) {
  const numbers = text.match(/\d+/g)?.map(Number);
  if (kind === 'S') return world.server(numbers[0]);
  if (kind === 'L') return numbers.map((id) => world.server(id));
  if (kind === 'E') return { index: numbers[0], term: numbers[1] };
  return kind === 'N' ? Number(text) : text;
}

/** Returns a text without its markup, and with the term of each entry. */
export const wordsOf = (source) =>
  source
    .replace(/data-entry="(.*?)">\d+/g, '>$1')
    .replace(/<[^>]*>/g, '')
    .replace(/\s+/g, ' ')
    .trim();

/** Returns those of the known claims that some words make, and what is wrong with them. */
export function check(words, known, facts) {
  const claims = known.filter(({ pattern }) => pattern.test(words));
  const untrue = claims.filter((claim) => !isTrue(claim, words, facts)).map(({ form }) => form);
  const faults = claims.length > 0 ? untrue : ['no claim is known'];
  return { claims, faults: faults.map((fault) => `${fault}: “${words}”`) };
}

function isTrue({ holds, kinds, pattern }, words, facts) {
  const [, ...texts] = words.match(pattern);
  try {
    return holds(facts, ...texts.map((text, i) => parse(kinds[i], text, facts.world)));
  } catch (error) {
    // The claim is about an event that has not happened.
    if (error instanceof TypeError) return false;
    throw error;
  }
}

/** Returns a fault for each server that looks otherwise in a text than in the picture. */
export function wrongLooks(source, facts) {
  const chips = [...source.matchAll(/class="chip (\S+) term-(\d)[^>]*>n(\d+)/g)];
  const wrong = chips.filter(([, look, colour, id]) => {
    const { role, term, process, gap } = facts.world.server(Number(id));
    const isRight = look === (['killed', 'exited'].includes(process) ? 'down' : role) && Number(colour) === term % 4;
    return !isRight && !gap;
  });
  return wrong.map(() => `the look of a server: “${wordsOf(source)}”`);
}

/** Returns the claims that a sentence makes, and what is wrong with it. */
export function examine({ text: { source } }, facts) {
  const { claims, faults } = check(wordsOf(source), CLAIMS, facts);
  return { claims, faults: [...faults, ...wrongLooks(source, facts)] };
}
