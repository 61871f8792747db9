// The course: Raft from nothing, one idea at a time. Three of its lessons are stories that can also be played alone.
//
// Links name a lesson by its number, so a new lesson goes at the end.

/** @import {Simulation} from '#playground/simulation' */
/** @import {Shelf} from '#stories/shelf' */
/** @import {Markup} from '#text/markup' */
/** @import {Section} from '#text/sources' */
import { election, terms, timing } from '#course/elections';
import { repair, unansweredWrite } from '#course/failures';
import { Lesson } from '#course/lesson';
import { oneServer, replication, threeServers } from '#course/logs';
import { lostMajority, staleRead } from '#course/majorities';

export const FIRST_LESSON = 'lesson-1';

/** @param {Simulation} simulation @param {Shelf} rules @returns {Shelf} */
export function course(simulation, { stories: [vote, restriction, commit] }) {
  /** @type {[title: string, section: Section, teach: (lesson: Lesson) => Promise<Markup>][]} */
  const lessons = [
    ['One server', '§ 2.1', oneServer],
    ['Three servers', '§ 2.1', threeServers],
    ['Elections', '§ 3.4', election],
    ['Terms', '§ 3.3', terms],
    ['Replication', '§ 3.5', replication],
    ['Repair', '§ 3.5', repair],
    ['Safe votes', '§ 3.8', ({ stage }) => vote.plot(stage)],
    ['Safe leaders', '§ 3.6.1', ({ stage }) => restriction.plot(stage)],
    ['Safe commits', '§ 3.6.2', ({ stage }) => commit.plot(stage)],
    ['An unanswered write', '§ 3.6.2', unansweredWrite],
    ['Timing', '§ 3.9', timing],
    ['No majority', '§ 2.1', lostMajority],
    ['A stale read', '§ 6.4', staleRead],
  ];
  return {
    label: 'Course',
    stories: lessons.map(([title, section, teach], i) => ({
      title,
      name: `lesson-${i + 1}`,
      kind: 'lesson',
      plot(stage) {
        const lesson = new Lesson(stage, simulation, section);
        stage.lesson = lesson;
        return teach(lesson);
      },
    })),
  };
}
