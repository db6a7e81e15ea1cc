// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Draws the gateway's answer over a page that a person may be about to click.

// A person needs about this long to notice a change, and to stop a click that has begun.
const REACTION_MS = 500;
const PRESS_CHECK_MS = 50;
const CLICKABLE = "a, button, summary, label";
// Their listeners hold the answer that drew them, so they are never kept.
const SCRIPTED = "button, input, select";

// Await this before `redraw`, which would move what is under the finger.
async function fingerLifted() {
  while (document.querySelector("main :active")) await new Promise((done) => setTimeout(done, PRESS_CHECK_MS));
}

/** @param {string} markup Whether a part is unfolded is the person's choice, and no change of its content. */
const whenFolded = (markup) => markup.replace(/(<details[^<>]*) open=""/g, "$1");

/** @type {(parent: Element) => Element[]} The rows, links and folded parts that are no more than their markup. */
const plainParts = (parent) => [...parent.children].flatMap((child) =>
  (child.matches("li, a, details") && !child.querySelector(SCRIPTED) ? [child] : plainParts(child)));

// A row whose status changes still has the same `target`.
const clickablePlaces = () => [...document.querySelectorAll(CLICKABLE)].map((each) =>
  ({ target: each.id || each.getAttribute("href") || each.outerHTML, box: each.getBoundingClientRect() }));

/** @param {DOMRect} box */
const isInWindow = (box) => box.height > 0 && box.bottom > 0 && box.top < innerHeight;

/** @type {(outer: DOMRect, inner: DOMRect) => boolean} To the pixel, because a layout has fractions. */
const coversBox = (outer, inner) =>
  Math.max(outer.top - inner.top, outer.left - inner.left, inner.bottom - outer.bottom, inner.right - outer.right) < 1;

/** @param {DOMRect} box It takes no clicks until the person can have seen what is there now. */
function shield({ left, top, width, height }) {
  const cover = el("div.shield");
  Object.assign(cover.style, { left: `${left}px`, top: `${top}px`, width: `${width}px`, height: `${height}px` });
  document.body.append(cover);
  cover.animate([], REACTION_MS).finished.then(() => cover.remove());
}

/**
 * Like `fill`, but it keeps the rows that haven't changed, and shields each place whose link or button has left it.
 * @type {(element: Element, ...children: unknown[]) => void}
 */
function redraw(element, ...children) {
  const fresh = el("div", children);
  if (!fresh.querySelector(SCRIPTED) && fresh.innerHTML === whenFolded(element.innerHTML)) return;
  const seen = clickablePlaces().filter(({ box }) => isInWindow(box));
  const old = groupsBy(plainParts(element), (part) => whenFolded(part.outerHTML));
  for (const part of plainParts(fresh)) {
    const same = old.get(part.outerHTML)?.shift();
    if (same) part.replaceWith(same);
  }
  fill(element, [...fresh.childNodes]);
  const now = clickablePlaces();
  for (const { target, box } of seen) {
    if (!now.some((place) => place.target === target && coversBox(place.box, box))) shield(box);
  }
}
