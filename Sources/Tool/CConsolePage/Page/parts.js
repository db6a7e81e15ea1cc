// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The parts that all views use. parts.css has their looks.

// Lines on a square of 24.
const ICONS = {
  inbox: "M3.5 13.5 6 5h12l2.5 8.5V19h-17zM3.5 13.5H9a3 3 0 0 0 6 0h5.5",
  payments: "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
  wallet: "M17 8V5H6a2 2 0 0 0-2 2v10a2 2 0 0 0 2 2h14V9H6a2 2 0 0 1-2-2M16 14h.5",
  rules: "M12 3l7.5 3v5.5c0 4.5-3 8-7.5 9.5-4.5-1.5-7.5-5-7.5-9.5V6zM9 12l2 2 4-4",
  settings: "M4 7h9M17 7h3M4 17h3M11 17h9M13 7a2 2 0 1 0 4 0 2 2 0 1 0-4 0M7 17a2 2 0 1 0 4 0 2 2 0 1 0-4 0",
  freeze: "M12 3v18M4.2 7.5l15.6 9M4.2 16.5l15.6-9M9.5 4.5 12 7l2.5-2.5M9.5 19.5 12 17l2.5 2.5",
  key: "M4 15.5a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0M11.7 12.3 20 4M16.5 7.5l3 3",
  lock: "M5.5 11h13v9h-13zM8.5 11V7.5a3.5 3.5 0 0 1 7 0V11",
  server: "M4 5h16v6H4zM4 13h16v6H4zM7.5 8h.5M7.5 16h.5",
  document: "M6 3h8l4 4v14H6zM14 3v4h4M9 12h6M9 16h6",
  person: "M8.5 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M5 20a7 6 0 0 1 14 0",
  warning: "M12 4 21 19.5H3zM12 10v4M12 16.8v.2",
  clock: "M3.5 12a8.5 8.5 0 1 0 17 0 8.5 8.5 0 1 0-17 0M12 7.5V12l3 2",
  search: "M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M15.2 15.2 20 20",
  refresh: "M19.5 12a7.5 7.5 0 1 1-2.5-5.6L19.5 9M19.5 4.5V9H15",
  download: "M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 20h14",
  list: "M9 7h11M9 12h11M9 17h11M4.5 7H5M4.5 12H5M4.5 17H5",
  out: "M7 17 17 7M9 7h8v8",
  check: "M5 12.5l4.5 4.5L19 7.5",
  cross: "M6.5 6.5l11 11M17.5 6.5l-11 11",
  back: "M15 5l-7 7 7 7",
  next: "M9 5l7 7-7 7",
};

function icon(name) {
  const [svg, path] = ["svg", "path"].map((tag) => document.createElementNS("http://www.w3.org/2000/svg", tag));
  path.setAttribute("d", ICONS[name]);
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  svg.classList.add("icon");
  svg.append(path);
  return svg;
}

// A tone is plain, accent, good, wait or bad.
const avatar = (name, tone = "plain") => el(`span.avatar.${tone}`, icon(name));
const badge = (tone, label) => el(`span.badge.${tone}`, label);
const button = (name, label, click) => el(`button${name}`, { type: "button", click }, label);
const row = (label, ...content) => el("div", el("dt", label), el("dd", content));
const section = (title, ...content) => el("section", el("h2", title), content);

const empty = (title, words, symbol = "", ...more) =>
  el("div.card.empty", symbol && avatar(symbol), el("h2", title), el("p", prose(words)), more);

/** @param {Record<string, any>} parts of a row. With `href` it is a link, and with `opened` it unfolds that. */
function item({ lead, first, second, end, href, opened }) {
  const content = [lead, el("span.lines", el("span.first", first), second && el("span.second", second)),
    end && el("span.end", end)];
  if (opened) return el("li", el("details", el("summary.item", content), el("div.opened", opened)));
  return el("li", href ? el("a.item", { href }, content) : el("div.item", content));
}

const list = (items) => el("ul.card.rows", items);

/** @type {<T>(all: T[], size: number, show: (some: T[]) => any) => any} Shows the first rows, and more on request. */
function paged(all, size, show) {
  const place = el("div.stack");
  const draw = (count) => {
    const more = () =>
      draw(count + 2 * size).querySelector(".rows").children[count].querySelector("summary, a")?.focus();
    return fill(place, show(all.slice(0, count)), all.length > count
      && button(".more", `Show more (${(all.length - count).toLocaleString("en")} left)`, more));
  };
  return all.length > 0 && draw(size);
}

function copyButton(text, label = "Copy") {
  const copy = async () => {
    const isCopied = await navigator.clipboard.writeText(text).then(() => true, () => false);
    fill(element, isCopied ? "Copied" : "Not copied");
  };
  const element = button(".small", label, copy);
  return element;
}

const command = (text) => el("div.command", el("code", text), copyButton(text));

function field(id, label, help, attributes = {}) {
  const plain = { autocomplete: "off", autocapitalize: "none", spellcheck: "false" };
  const input = el("input", { id, "aria-describedby": `${id}-help`, ...plain, ...attributes });
  const below = el("p.muted", { id: `${id}-help` }, prose(help));
  return [input, el("div.field", el("label", { for: id }, label), input, below)];
}

function searchField(label, text, changed, id = "search") {
  const input = el("input", { id, type: "search", placeholder: "Search", autocomplete: "off",
    "aria-label": label, input: () => changed(input.value) });
  input.value = text;
  return el("label.search", icon("search"), input);
}

function form(submit, ...children) {
  const send = (event) => {
    event.preventDefault();
    submit();
  };
  return el("form", { submit: send }, children);
}
