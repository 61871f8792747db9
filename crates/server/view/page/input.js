// What pointer and keyboard do on every page, live or recorded.

/** @import {View} from '#view' */
import { attributeAt, element } from '#draw/dom';

/** How far Shift and an arrow key move, in units of the film. */
const NUDGE = 0.25;

/** @param {View} view */
export function listen(view) {
  for (const type of ['click', 'keydown', 'pointerdown']) {
    document.addEventListener(type, (event) => view.isFrozen && ignore(event), { capture: true });
  }
  listenToTransport(view);
  listenToPointer(view);
  document.addEventListener('keydown', (event) => {
    const action = !event.defaultPrevented && actionOf(event, view);
    if (!action) return;
    event.preventDefault();
    action();
  });
  // These bubble up after the listeners that change something.
  for (const type of ['click', 'input', 'keydown', 'pointerdown'])
    document.addEventListener(type, ({ timeStamp }) => {
      view.lastInput = timeStamp;
      view.refresh();
    });
}

/** The browser's own keys keep working. @param {Event} event */
function ignore(event) {
  event.stopImmediatePropagation();
  if (event.type === 'click') event.preventDefault();
}

/** @param {View} view @param {string} pick */
function toggle(view, pick) {
  view.pick(view.picked === pick ? '' : pick);
}

/** @param {View} view */
function listenToTransport({ player, recording }) {
  const [speed, position] = [element('speed', HTMLSelectElement), element('position', HTMLInputElement)];

  speed.addEventListener('input', () => {
    player.slowdown = Number(speed.value);
  });
  position.addEventListener('input', () => {
    const { film } = recording.history;
    player.seek(film.timeAt(position.valueAsNumber * film.length));
  });
  element('play').addEventListener('click', () => player.toggle());
  element('back').addEventListener('click', () => player.step(-1));
  element('next').addEventListener('click', () => player.step(1));
  element('live').addEventListener('click', () => player.goToEnd());
}

/** @param {View} view */
function listenToPointer(view) {
  // A moving message would be elsewhere by the end of a click, which would then hit the link below it.
  let isOnMessage = false;
  document.addEventListener('pointerdown', (event) => {
    const pick = attributeAt(event, 'data-pick') ?? '';
    isOnMessage = pick.startsWith('message:');
    if (isOnMessage) toggle(view, pick);
  });
  for (const id of ['servers', 'logs']) {
    element(id).addEventListener(
      'click',
      (event) => isOnMessage || toggle(view, attributeAt(event, 'data-pick') ?? ''),
    );
  }
  document.addEventListener('pointermove', ({ timeStamp }) => {
    view.lastInput = timeStamp;
  });
  // A server that is pointed at is marked wherever it appears.
  document.addEventListener('pointerover', (event) => {
    const id = attributeAt(event, 'data-server');
    for (const one of document.querySelectorAll('[data-server]'))
      one.classList.toggle('hot', one.getAttribute('data-server') === id);
  });

  const timeline = element('timeline');
  timeline.addEventListener('pointerdown', (event) => {
    timeline.setPointerCapture(event.pointerId);
    view.timeline.isHeld = true;
    view.player.seek(view.timeline.timeAt(event));
  });
  timeline.addEventListener('pointermove', (event) => {
    if (!view.timeline.isHeld) return;
    view.player.seek(view.timeline.timeAt(event));
    view.refresh();
  });
  timeline.addEventListener('lostpointercapture', () => {
    view.timeline.isHeld = false;
    view.refresh();
  });
}

/** @param {KeyboardEvent} event @param {View} view @returns {(() => void) | undefined} */
function actionOf(event, view) {
  const { key, shiftKey, ctrlKey, metaKey, altKey, target } = event;
  const { player, recording } = view;
  if (ctrlKey || metaKey || altKey || !(target instanceof Element) || target.matches('form input, select'))
    return undefined;
  const pick = attributeAt(event, 'data-pick');
  if (pick && (key === ' ' || key === 'Enter')) return () => toggle(view, pick);
  // Escape closes an open menu, and the text of a lesson fits only its own picture.
  if (view.caption || document.querySelector(':popover-open')) return undefined;
  if (key === ' ') return target.matches('button, a, summary, #labels') ? undefined : () => player.toggle();
  if (key === 'ArrowLeft' || key === 'ArrowRight') {
    const [direction, { film }] = [
      key === 'ArrowLeft' ? /** @type {const} */ (-1) : /** @type {const} */ (1),
      recording.history,
    ];
    return () => (shiftKey ? player.seek(film.timeAt(film.at(player.t) + direction * NUDGE)) : player.step(direction));
  }
  if (key === 'Home') return () => player.seek(recording.history.opening);
  if (key === 'End') return () => player.goToEnd();
  if (key === 'l' || key === 'L') return () => element('labels').click();
  if (/^[1-9]$/.test(key) && recording.history.world.servers.has(Number(key)))
    return () => toggle(view, `server:${key}`);
  if (key !== 'Escape') return undefined;
  return () => {
    if (!view.picked) view.followed = undefined;
    toggle(view, '');
  };
}
