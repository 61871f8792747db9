// The small shapes that messages, requests and values are drawn as, each around the origin.

/** @import {Markup} from '#text/markup' */
import { widthOf } from '#draw/dom';
import { html } from '#text/markup';

/** @typedef {{markup: Markup, reach: number}} Shape `reach` is half its width */

/** @type {(style: string, sign: Markup) => Shape} */
export const circle = (style, sign) => ({ markup: html`<circle class="shape ${style}" r="8"/>${sign}`, reach: 8 });

/** @param {string} style @param {string} text @returns {Shape} */
export function square(style, text) {
  const reach = Math.max(9, widthOf(text, '12px') / 2 + 4);
  const markup = html`<rect class="shape ${style}" x="${-reach}" y="-9" width="${2 * reach}" height="18"/>
    <text class="sign" y="4">${text}</text>`;
  return { markup, reach };
}
