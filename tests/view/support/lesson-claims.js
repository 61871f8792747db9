// What each sentence of the course claims about the picture beside it. A sentence without a line here fails its test.
//
// A report of an event needs that event between the start of the film and the frame. A state must hold in the frame.

import { drawRoles } from '../../../crates/server/view/page/course/roles.js';
import { callAt, valueOn } from '../../../crates/server/view/page/model/following.js';
import { motionAt } from '../../../crates/server/view/page/model/motion.js';
import { check, compile, Facts, lastOf, wordsOf, wrongLooks } from './claims.js';

/** The facts of one frame of a film. */
class Frame extends Facts {
  constructor(view, start, t, caption) {
    super(view.recording.history, t);
    this.view = view;
    this.caption = caption;
    this.timing = view.recording.timing;
    this.shown = this.history.events.filter((event) => start <= event.t && event.t <= t);
  }

  n = (id) => this.world.server(id);
  /** The first such event that the film has shown. Without a server, any will do. */
  saw = (server, type, isWanted = () => true) =>
    this.shown.find((one) => (!server || one.node === server.id) && one.type === type && isWanted(one));
  became = (server, role, term) =>
    this.saw(server, 'role', (one) => one.role === role && one.term === (term ?? one.term));
  died = (server) => this.saw(server, 'fault', ({ fault }) => fault === 'kill');
  sent = (server, kind, isWanted = () => true) =>
    this.saw(server, 'send', ({ message, peer }) => message.kind === kind && isWanted(message, peer));
  replied = (server, kind, cause, to) => this.sent(server, kind, (one, peer) => one.cause === cause && peer === to.id);
  voted = (server, candidate) => this.replied(server, 'RequestVoteReply', 'granted', candidate);
  appended = (server, value) => this.saw(server, 'append', ({ entries }) => entries.some(writes(value)));
  appendedNoOp = (server) => this.saw(server, 'append', ({ entries }) => entries[0].command.operation === 'no-op');

  holders = (value) => this.all.filter(({ log }) => log.some(writes(value)));
  /** The entry of a value, even if it is gone by now. */
  entryOf = (value) => this.history.events.flatMap((event) => event.entries ?? []).find(writes(value));
  value = (server) => valueOn(this.view.followed, server, this.world);
  call = () => this.caption.call ?? callAt(this.view.followed, this.history, this.t);
  /** Whether the response has arrived at the client in the picture. */
  isAnswered = () => this.call().response && motionAt(this.view.recording, this.world, this.t).errands.length === 0;
  /** The latest AppendEntries that the leader has sent to n1, and the next index that the picture has for n1. */
  attempt = () =>
    this.last(this.world.leader(), 'send', ({ peer, message }) => peer === 1 && message.kind === 'AppendEntries')
      .message;
  nextIndex = () => this.world.leader().followers.get(1).next;
  /** The servers that have the entry of a value on disk. */
  keepers = (value) => this.all.filter((one) => this.stores(one, this.entryOf(value)));
  /** Whether a term has a leader at any time. */
  isWon = (term) => this.history.events.some((one) => one.role === 'leader' && one.term === term);
  isDown = (server) => server.process === 'killed';
  before = (event) => this.history.worldAt(event.t - 1).server(event.node);
  /** Whether a server has just replaced the entry of a value. */
  overwrote = (server, value) =>
    this.saw(server, 'append', (one) => this.before(one).log.some(writes(value))) && !server.log.some(writes(value));
  /** Whether an entry of a later term is committed, and that of a value is not. Until then, a leader could commit it. */
  isLostForGood = (value) => {
    const entry = this.entryOf(value);
    const runs = this.all.flatMap(({ log }) => log);
    return !this.isCommitted(entry) && runs.some((run) => run.term > entry.term && this.isCommitted(run));
  };
}

const writes = (value) => (run) => run.command?.value === value;
const ms = (us) => Math.round(us / 1_000);

/** As in `claims.js`, and V stands for a value. */
export const LESSON_CLAIMS = compile({
  // One server, and three.
  '^This circle is a server, S': (f, s) => f.all.length === 1 && f.all[0] === s,
  '^(?:It stores one value:|So) x is V(?: once more)?\\.': (f, value) => f.value(f.n(1)) === value,
  '^The server first adds each change': (f) => f.appended(f.n(1), 'B'),
  '^Then it applies the entry': (f) => f.saw(f.n(1), 'apply') && f.value(f.n(1)) === 'B',
  '^The server is down|^Its memory is gone': (f) => f.isDown(f.n(1)),
  '^But the log is still on its disk': (f) => f.stores(f.n(1), f.entryOf('B')),
  '^The server is back, and has added another no-op': (f) => !f.isDown(f.n(1)) && f.appendedNoOp(f.n(1)),
  '^But its memory is empty': (f) => f.n(1).applied === 0 && f.value(f.n(1)) === null,
  'we run three': (f) => f.all.length === 3,
  '^The leader, S, puts': (_, s) => s.role === 'leader',
  '^Every N ms, the leader sends': (f, every) => every === ms(f.timing.heartbeat),
  '^Here that is between N ms and N ms': (f, min, max) => min === ms(f.timing.min) && max === ms(f.timing.max),

  // Elections and terms.
  '^(?:The leader is killed|We kill the leader)': (f) => f.before(f.died()).role === 'leader',
  '^Its heartbeats just stop': (f) => !f.sent(undefined, 'Heartbeat'),
  '^The timer of S was set to N ms, and that of S to N ms, which runs out first': (f, slow, long, fast, short) =>
    ms(slow.timer.us) === long && ms(fast.timer.us) === short && fast.timer.t + fast.timer.us <= f.t + 1,
  '^S becomes a candidate': (_, s) => s.role === 'candidate' && s.vote === s.id,
  '^It votes for itself, and sends the others a RequestVote|^Its circle fills up': (f) =>
    f.sent(undefined, 'RequestVote'),
  'S (?:rightly )?votes for S': (f, s, candidate) => f.voted(s, candidate),
  '^With N of 3 votes, S is the new leader, and begins with a no-op': (f, votes, s) =>
    s.role === 'leader' && f.appendedNoOp(s) && f.all.filter(({ vote }) => vote === s.id).length === votes,
  'after its timeout, S first asked, as a pre-candidate': (f, s) => s.role === 'pre-candidate' && f.sent(s, 'PreVote'),
  '^S had not voted in term N yet, so it grants its vote to S': (f, s, term, to) => s.term === term && f.voted(s, to),
  'only cuts the leader off': (f) => f.n(1).role === 'leader' && !f.reachesMost(f.n(1)),
  '^The others elect S': (f, s) => f.became(s, 'leader', 2),
  'S still believes that it leads term N': (_, s, term) => s.role === 'leader' && s.term === term,
  '^So S steps down': (f, s) => f.saw(s, 'role', ({ from, cause }) => from === 'leader' && cause === 'higher_term'),
  'both timers to run out together': (f) => f.all.filter((one) => f.became(one, 'pre-candidate')).length === 2,
  '^L have each voted for themselves': (f, rivals) =>
    rivals.every((one) => one.vote === one.id && f.sent(one, 'RequestVote')),
  '^Term N has no leader': (f, term) => !f.all.some((one) => one.role === 'leader' && one.term === term),
  '^S times out first, and wins term N': (f, s, term) =>
    f.became(undefined, 'pre-candidate').node === s.id && f.became(s, 'leader', term),
  '^The loser becomes its follower': (f) => f.saw(undefined, 'role', ({ role }) => role === 'follower'),

  // Replication.
  '^A client asks .* to set x to V': (f, value) => f.saw(undefined, 'request', writes(value)),
  '^The leader appends that at index E, and sends it to each follower': (f, entry) =>
    f.holds(f.n(1), entry) && [2, 3].every((id) => f.sent(f.n(1), 'AppendEntries', (_, peer) => peer === id)),
  'so the client waits': (f) => !f.call().response,
  '^The message to S is lost': (f, s) => f.saw(undefined, 'lost', ({ peer }) => peer === s.id),
  '^But a majority, 2 of 3, has E on disk': (f, entry) => f.all.filter((one) => f.stores(one, entry)).length === 2,
  '^That makes it committed': (f) => f.isCommitted(f.entryOf('B')),
  '^Only now does the leader apply the entry and answer': (f) =>
    f.saw(f.n(1), 'response').t >= f.saw(f.n(1), 'commit').t,
  '^Now S has E too': (f, s, entry) => f.appended(s, 'B') && f.holds(s, entry),

  // Repair.
  '^S appends V as entry E': (f, s, value, entry) => f.appended(s, value) && f.holds(s, entry),
  '^S appends V and V as entries E and E, but cannot commit them': (f, s, a, b, ...entries) =>
    [a, b].every(
      (value, i) => f.isEntryOf(value, entries[i]) && f.holds(s, entries[i]) && !f.isCommitted(entries[i]),
    ) && !f.reachesMost(s),
  'S, which puts a no-op at index N: the logs conflict': (f, s, index) =>
    f.appendedNoOp(s).entries[0].index === index && f.entryOf('C').index === index,
  '^S hears no majority, and steps down': (f, s) => f.saw(s, 'role', ({ cause }) => cause === 'quorum_lost'),
  '^(?:Its|The) client gets an error': (f) => f.isAnswered() && f.call().response.error,
  '^The majority commits that': (f) => f.isCommitted(f.entryOf('E')),
  '^All three logs now end at index N, but with different terms': (f, index) =>
    f.all.every((one) => lastOf(one).index === index) && new Set(f.all.map((one) => lastOf(one).term)).size === 2,
  '^We kill S, and heal the network': (f, s) => f.isDown(s) && f.world.cuts.size === 0,
  '^S is elected, and appends its no-op': (f, s) => f.became(s, 'leader') && f.appendedNoOp(s),
  '^It first guesses that S lacks only the no-op, so nextIndex is N': (f, s, next) =>
    s.id === 1 && f.nextIndex() === next && f.appendedNoOp(f.world.leader()).entries[0].index === next,
  'prevLogIndex is N, and prevLogTerm is N': (f, index, term) =>
    f.attempt().prev.index === index && f.attempt().prev.term === term && f.holds(f.world.leader(), { index, term }),
  '^S has an entry at index N, but its term is N, not N': (f, s, index, own, term) =>
    f.holds(s, { index, term: own }) && own !== term && f.holds(f.world.leader(), { index, term }),
  '^So S rejects the message': (f, s) => f.sent(s, 'AppendEntriesReply', ({ prev }) => prev && !f.holds(s, prev)),
  '^S lowers nextIndex to N, and sends all entries from there': (f, s, next) => {
    const { entries } = f.attempt();
    const isLower = next <= f.heard(s, f.n(1), /^AppendEntriesReply$/).prev.index;
    return isLower && f.nextIndex() === next && entries[0].index === next && entries.at(-1).index === lastOf(s).index;
  },
  '^raftd adds a hint to the rejection, so it can skip a whole term': (f) => {
    const { prev, hint } = f.heard(f.world.leader(), f.n(1), /^AppendEntriesReply$/);
    return hint && f.attempt().prev.term < prev.term && f.attempt().prev.index < prev.index - 1;
  },
  '^S has entry N with term N, so this time the check passes': (f, s, index, term) =>
    f.holds(s, { index, term }) && f.attempt().prev.index === index && f.attempt().prev.term === term,
  'so N and N are struck out': (f, first, last) =>
    f.view.player.moment.strikes.index === first && lastOf(f.n(1)).index === last,
  '^S has replaced everything': (f, s) => f.overwrote(s, 'C') && f.overwrote(s, 'D'),
  '^V and V are in no log any more, and never take effect': (f, ...values) =>
    values.every((value) => f.holders(value).length === 0 && f.isLostForGood(value)),
  'they were never committed, so no client': (f) => ['C', 'D'].every((value) => !f.isCommitted(f.entryOf(value))),

  // Safe votes.
  '^S and S cannot hear each other': (f, a, b) => f.isCut(a, b) && f.isCut(b, a),
  '^Both become candidates in term N': (f, term) => [1, 3].every((id) => f.became(f.n(id), 'candidate', term)),
  '^Only the request of S reaches S, which votes': (f, candidate, s) =>
    f.voted(s, candidate) && !f.heard(s, f.n(3), /^RequestVote$/),
  '(?:its own, |^)S wins(?: the election itself| term \\d)?[.,]': (f, s) => f.became(s, 'leader'),
  '^(?:Then )?S wins term N': (f, s, term) => f.became(s, 'leader', term),
  '^(?:Then |But )?S (?:crashes|dies)': (f, s) => f.died(s),
  'in reach of S, and has forgotten its vote': (f, s) =>
    f.reaches(f.n(2), s) && f.saw(f.n(2), 'state', ({ vote }) => vote === undefined),
  '^S asks again, and S votes a second time': (f, to, s) => f.sent(to, 'RequestVote') && f.voted(s, to),
  '^Now L both lead term N': (_, both, term) => both.every((one) => one.role === 'leader' && one.term === term),
  'finds its vote for S on its disk': (f, s) => f.saw(f.n(2), 'state', ({ vote }) => vote === s.id),
  '^So S denies S its vote': (f, s, to) => f.replied(s, 'RequestVoteReply', 'voted', to),

  // Safe leaders.
  '^While S is down, a client sets x to V': (f, s, value) => f.isDown(s) && f.saw(undefined, 'request', writes(value)),
  'so V is committed, and S reports success': (f, value, s) =>
    f.isCommitted(f.entryOf(value)) && f.saw(s, 'response', ({ error }) => !error),
  'before S learns of the commit': (f, s) => s.commit < f.entryOf('A').index,
  '^S (?:returns without «A», and )?times out first(?: again)?\\.': (f, s) =>
    f.became(undefined, 'pre-candidate').node === s.id && !f.before(f.became(s, 'pre-candidate')).log.some(writes('A')),
  '^(?:The new leader|n3) .*overwrites V': (f, value) => f.overwrote(f.n(2), value),
  '^A write that the client saw succeed is lost': (f) =>
    f.isAnswered() && !f.call().response.error && !f.holders('A').includes(f.world.leader()),
  '^S denies S even the pre-vote': (f, s, to) => f.replied(s, 'PreVoteReply', 'log_behind', to),
  '^Both apply V': (f, value) => [2, 3].every((id) => f.value(f.n(id)) === value),
  '^S copies (?:its old entry )?V to S': (f, s, value, to) => f.holders(value).includes(s) && f.appended(to, value),

  // Safe commits.
  '^S appends V in term N': (f, s, value, term) => f.appended(s, value).entries[0].term === term,
  'before another server has V': (f, value) => f.holders(value).length === 1,
  'its client (?:gets|got) no answer': (f) => f.call().isOrphaned,
  'and appends an entry at the same index': (f) => f.appendedNoOp(f.n(3)).entries[0].index === f.entryOf('A').index,
  '^The two entries conflict, and neither is committed': (f) =>
    lastOf(f.n(1)).term !== lastOf(f.n(3)).term && [1, 3].every((id) => !f.isCommitted(lastOf(f.n(id)))),
  '^S returns\\.': (f, s) => f.saw(s, 'state'),
  '^Two of three servers have V, so S commits and applies it': (f, value, s) =>
    f.holders(value).length === 2 && f.value(s) === value,
  'entry of term N(?: reaches|, on) S': (_, term, s) => !s.log.some((run) => run.term === term),
  '^Its log ended in term N, and that of S in term N': (f, own, s, other) =>
    f.heard(s, f.n(3), /^RequestVote$/).last.term === own && lastOf(f.before(f.voted(s, f.n(3)))).term === other,
  'V, which S has already applied': (f, value, s) => s.applied >= f.entryOf(value).index,
  '^A committed entry is lost': (f) => f.isCommitted(f.entryOf('A')) && !f.holders('A').includes(f.world.leader()),
  'without having committed V': (f, value) => !f.isCommitted(f.entryOf(value)),
  '^Now S has committed its own log': (f, s) => f.saw(s, 'commit', ({ index }) => index === lastOf(s).index),
  'V never takes effect': (f, value) => f.isLostForGood(value),

  // An unanswered write.
  '^Both followers store E, but no server has committed it': (f, entry) =>
    [2, 3].every((id) => f.stores(f.n(id), entry)) && !f.isCommitted(entry),
  '^Committing the no-op commits E too': (f, entry) => f.isCommitted(entry),
  '^So x is V on the leader': (f, value) => f.value(f.world.leader()) === value,

  // Timing.
  'took a broadcast time of N ms': (f, took) => {
    const asked = f.last(f.n(1), 'send', ({ message }) => message.kind === 'RequestVote');
    return Math.abs(f.last(f.n(1), 'role').t - asked.t - took * 1_000) <= 50;
  },
  '^T is N ms': (f, min) => min === ms(f.timing.min),
  '^A reply now takes N ms, and no timer lasts more than N ms': (f, trip, max) =>
    f.trip(f.n(2), f.n(3)) === trip && max === ms(f.timing.max),
  '^So S times out before the reply to its pre-vote arrives': (f, s) =>
    f.saw(s, 'role', ({ from, cause }) => from === 'pre-candidate' && cause === 'no_outcome'),
  '^After a second, no server has got beyond the pre-vote': (f) =>
    f.t - f.shown[0].t >= 1_000_000 && f.sent(undefined, 'PreVote') && !f.became(undefined, 'candidate'),
  '^Without the delay': (f) => f.world.delays.size === 0,
  'L split the vote of term N': (f, rivals, term) =>
    rivals.every((one) => f.became(one, 'candidate', term)) &&
    f.sent(undefined, 'RequestVoteReply', ({ cause }) => cause === 'voted') &&
    !f.isWon(term),
  '^Then S wins .*, and x is still V': (f, s, value) => f.value(s) === value,

  // No majority.
  '^This cluster has five, so a majority is three': (f) => f.n(1).members.voters.length === 5,
  '^L are down': (f, servers) => servers.every(f.isDown) && f.all.filter(f.isDown).length === servers.length,
  '^Three of five servers store it, so it is committed': (f) =>
    f.keepers('B').length === 3 && f.isCommitted(f.entryOf('B')),
  '^The client gets its answer': (f) => f.isAnswered() && !f.call().response.error,
  '^Only two of five servers store it, so it is not committed': (f) =>
    f.keepers('C').length === 2 && !f.isCommitted(f.entryOf('C')),
  '^S times out, but it needs three votes': (f, s) => f.became(s, 'pre-candidate') && !f.reachesMost(s),
  '^It can only start over': (f) =>
    f.saw(f.n(f.became(undefined, 'pre-candidate').node), 'role', ({ cause }) => cause === 'no_outcome'),
  '^The two cannot tell|^So Raft stops': (f) => f.all.filter((one) => !f.isDown(one)).length === 2 && !f.hasLeader(),
  '^S returns without V, and three servers are a majority again': (f, s, value) =>
    !f.saw(s, 'state').log.some(writes(value)) && f.reachesMost(s) && f.all.filter(f.isDown).length === 2,
  '^S catches up, and V is not lost': (f, s, value) => f.appended(s, value) && s.applied >= f.entryOf(value).index,
  '^V is committed too, although its client got an error': (f, value) =>
    f.isCommitted(f.entryOf(value)) && f.failureOf(f.writeOf(value)) === 'an error',

  // A stale read.
  '^The network cuts S off': (f, s) => f.saw(s, 'fault') && !f.reachesMost(s),
  '^A client sets x to V there, and gets its answer': (f, value) =>
    writes(value)(f.call().request) &&
    f.call().request.node === f.world.leader().id &&
    f.isAnswered() &&
    !f.call().response.error,
  'and its x is still V': (f, value) => f.value(f.n(1)) === value && f.value(f.world.leader()) !== value,
  '^The client asks S to read x': (f, s) => s.role === 'leader' && f.saw(s, 'request', ({ kind }) => kind === 'read'),
  '^The answer V would be a stale read, as if V were lost': (f, old, value) => {
    const { request } = f.writeOf(value);
    const success = f.last(f.n(request.node), 'response', ({ id, error }) => id === request.id && !error);
    return f.value(f.n(1)) === old && success.t < f.call().request.t;
  },
  '^S sends heartbeats, and holds the read': (f, s) =>
    f.sent(s, 'Heartbeat').t === f.call().request.t && !f.saw(s, 'response', ({ error }) => !error),
  '^No reply arrives, and S steps down': (f, s) => !f.saw(s, 'receive') && f.became(s, 'follower'),
  '^That leader sends heartbeats too': (f) => f.sent(f.world.leader(), 'Heartbeat').t === f.call().request.t,
  '^S replies, which makes a majority': (f, s) => {
    const leader = f.world.leader();
    const { round } = f.sent(leader, 'Heartbeat').message;
    return (
      f.heard(leader, s, /^HeartbeatReply$/).round === round &&
      f.most(leader, ({ id }) => [s.id, leader.id].includes(id))
    );
  },
  '^So no later leader had been elected': (f) => f.all.every(({ term }) => term <= f.n(f.call().request.node).term),
  '^The client reads V': (f, value) => f.isAnswered() && f.call().found === value,
  '^That took one round trip, and no entry': (f) =>
    f.call().response.t === f.saw(f.world.leader(), 'receive').t && !f.saw(undefined, 'append'),
});

/** How the sentences begin that hold for any cluster, or announce the next step. Questions claim nothing either. */
const GENERAL = [
  'Clients can read',
  'Raft keeps such data',
  'This course teaches',
  'A no-op changes nothing',
  'It is an addition',
  'The server replays',
  'A program whose state',
  '“Show the code” opens',
  'You can skip them',
  'Equal logs give',
  'Agreeing on one log',
  'Raft is a way',
  'Each server has one of',
  'Followers copy',
  'The three boxes show',
  'A candidate ',
  'Servers know of each other',
  'You see them',
  'The arc around',
  'It always runs down',
  'No.',
  'Each election starts',
  'So a term has',
  'Colour now shows',
  'That was the paper’s',
  'This pre-vote keeps',
  'Here is the real vote',
  'Every message carries',
  'A server ',
  'With equal timers',
  'With random ones',
  'In the paper',
  'raftd adds a message',
  'Followers learn',
  'A leader ',
  'A majority was enough',
  'Let us ',
  'Each AppendEntries also names',
  'A follower takes new entries',
  'In basic Raft',
  'Only one entry is ever created',
  'So if two logs have',
  'This property is called',
  'The rule: ',
  'These servers were built',
  'Without the rule.',
  'With the rule.',
  'They can put different',
  'That is why',
  'This rule protects',
  'Without it, two leaders',
  'So entries only ever need',
  'So all pass through',
  'An outdated server cannot',
  'Not if it is from',
  'Committing one of those',
  'This is what the no-op',
  'In the lesson on repair',
  'After a timeout or',
  'So it sends the write again',
  'raftd’s own client',
  'The client in this page',
  'Without a leader',
  'T must far exceed',
  'T should be no longer',
  'If both sides took writes',
  'A cluster works while',
  'Three servers tolerate',
  'Four tolerate',
  'A read changes nothing',
  'A read must see',
  'A client of raftd can also',
  'That is Raft',
  'It guarantees',
  'The Raft paper has',
  'Now try to break them',
];

/** Returns what the picture points out in a frame of a film with some start, although the film has not shown it. */
export function examineMarks(lesson, view, start, t) {
  const frame = new Frame(view, start, t, lesson.caption);
  const text = wordsOf(lesson.lines.map((line) => line.text.source).join(' '));
  const faults = [];

  const [, arrow, box] = drawRoles(frame.history, t, lesson.since).source.match(/"(\w+ to (\w+)):[^"]*taken"/) ?? [];
  const isOfArrow = ({ from, role }) => `${from} to ${role}`.replaceAll('pre-', '') === arrow;
  // The lesson on elections skips the pre-vote, and tells of the change instead.
  const isTold = arrow === 'follower to candidate' && text.includes('becomes a candidate');
  const takers = frame.all.filter((one) => one.role.endsWith(box) && (isTold || frame.saw(one, 'role', isOfArrow)));
  if (arrow && takers.every(frame.isDown)) faults.push(`“${arrow}” is lit`);

  const { flights } = motionAt(view.recording, frame.world, t);
  const awaitsEntries = (id) => flights.some(({ message }) => message.to === id && 'entries' in message.body);
  if (awaitsEntries(view.player.moment?.strikes?.node)) faults.push('entries are struck before the message arrives');
  if (!lesson.hidden.includes('verdicts') && awaitsEntries(lesson.checked))
    faults.push('the check has a verdict before the message arrives');

  const skipped = frame.saw(undefined, 'role', ({ role, term }) => role === 'candidate' && !frame.isWon(term));
  if (skipped && !text.toLowerCase().includes(`term ${skipped.term}`))
    faults.push(`term ${skipped.term} passes without a leader, and without a word`);
  return faults;
}

/** Returns the claims that a lesson's text makes at a time of a film with some start, and what is wrong with it. */
export function examineCaption(caption, view, start, t) {
  const frame = new Frame(view, start, t, caption);
  const source = caption.text.source.replace(/<bdi class="data">([A-Z])</g, '<bdi>«$1»<');
  const sentences = wordsOf(source).split(/(?<=[.?]) /);
  const results = sentences
    .filter((one) => !one.endsWith('?') && !GENERAL.some((start) => one.startsWith(start)))
    .map((one) => check(one, LESSON_CLAIMS, frame));
  return {
    claims: results.flatMap(({ claims }) => claims),
    faults: [...results.flatMap(({ faults }) => faults), ...wrongLooks(source, frame)],
  };
}
