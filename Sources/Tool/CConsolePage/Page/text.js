// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Elements and words. Every text reaches the page through `el`.

// Characters that hide, move or reorder others or look like a space, and marks that pile up over other lines.
const HIDDEN = /[\p{C}\p{Default_Ignorable_Code_Point}\u2800]|(?! )\p{Z}|(?<=\p{M}{3})\p{M}/gu;

function visible(text) {
  const code = (character) => character.codePointAt(0).toString(16).toUpperCase().padStart(4, "0");
  return text.replace(HIDDEN, (character) => `[U+${code(character)}]`);
}

// `name` is a tag with classes, such as "p.muted". A first plain object has attributes and listeners. Children that
// are false, null or empty are left out.
function el(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  if (classes.length) element.classList.add(...classes);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(key, value);
    else element.setAttribute(key, visible(String(value)));
  }
  return fill(element, children);
}

function fill(element, ...children) {
  element.replaceChildren();
  for (const child of children.flat(Infinity)) {
    if (child) element.append(child instanceof Node ? child : visible(String(child)));
  }
  return element;
}

// Another person's text inside a sentence: its direction stays its own.
const foreign = (text) => el("bdi", text);
// The page's own words, with commands in backticks.
const prose = (text) => text.split("`").map((piece, place) => (place % 2 ? el("code", piece) : piece));

const shortened = (text, most) => (text.length > most ? `${text.slice(0, most)} [CUT]` : text);

// An answer can have any form. These give each value the expected one.
const asText = (value) => (typeof value === "string" ? shortened(value, 8192) : "");
const asNumber = (value) => (Number.isFinite(value) ? value : null);
const asObject = (value) => (value?.constructor === Object ? value : {});
const asList = (value, most = 4096) => (Array.isArray(value) ? value.slice(0, most) : []);
const asObjects = (value, most) => asList(value, most).map(asObject);
const lookUp = (table, key) => (typeof key === "string" && Object.hasOwn(table, key) ? table[key] : null);

// A template tag for a regular expression. An inserted string matches only itself, a list matches any of its strings,
// and a regular expression is inserted as it is.
function pattern(template, ...values) {
  const escaped = (text) => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  const source = (value) => (value instanceof RegExp ? value.source : [value].flat().map(escaped).join("|"));
  return new RegExp(String.raw(template, ...values.map((value) => `(?:${source(value)})`)));
}

// Joins each line without a label to the one above.
function paragraphs(lines) {
  const all = [];
  for (const { label, text } of lines) {
    if (label || !all.length) all.push({ label, texts: [text] });
    else all.at(-1).texts.push(text);
  }
  return all;
}

// "125000.5 USDC" as "125,000.50 USDC". No digit is rounded.
const grouped = (amount) => amount.replace(/^\d[\d,]*\.\d(?!\d)/, (number) => `${number}0`)
  .replace(/^\d{1,100}/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ","));
const counted = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
const listed = (names) => names.map((name, place) => [place > 0 && ", ", foreign(name)]);

function moment(milliseconds, changes = {}) {
  const date = new Date(asNumber(milliseconds) ?? NaN);
  if (Number.isNaN(date.getTime())) return "an unknown time";
  const year = date.getFullYear() === new Date().getFullYear() ? undefined : "numeric";
  const parts = { year, month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", timeZoneName: "short" };
  return date.toLocaleString("en-GB", { ...parts, ...changes });
}

function duration(milliseconds) {
  const minutes = Math.max(1, Math.round(milliseconds / 60_000));
  if (minutes < 120) return counted(minutes, "minute");
  return minutes < 2880 ? counted(Math.round(minutes / 60), "hour") : counted(Math.round(minutes / 1440), "day");
}

const utf8 = (text) => new TextEncoder().encode(text);
const hex = (bytes) => Array.from(new Uint8Array(bytes), (byte) => byte.toString(16).padStart(2, "0")).join("");
const sha256 = (content) => crypto.subtle.digest("SHA-256", typeof content === "string" ? utf8(content) : content);
