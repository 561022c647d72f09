// @ts-check
// Shows a page of a collection as a table. The URL names the page. A cell that is cut opens a dialog with more.

import { firstPage, go, hexadecimal, linkTo, place, toBytes, toText } from "./bytes.js";
import { kinds, sizeText } from "./collections.js";
import { byId, html, onSubmit, render, report, table } from "./dom.js";
import * as format from "./format.js";

/** The characters in a cell, and in the dialog. */
const cellLength = 160;
const dialogLength = 100_000;
/** The fields of a stream get columns if a page has at most this many different ones. */
const columnLimit = 8;
/** The fields that are shown of one entry. */
const fieldLimit = 100;
/** What a reader cannot see or tell from a plain space, and what changes the order of the text around it. */
const illegible = /(^ | $|(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}])/u;
const escapes = { "\n": "\\n", "\r": "\\r", "\t": "\\t", " ": "␣" };

/** Returns about `length` characters of some bytes: as `text`, which has hexadecimal digits if they are binary. */
export function preview(bytes, length) {
  const text = toText(bytes);
  const whole = text ?? Array.from(bytes.subarray(0, length), hexadecimal).join(" ");
  return { text: format.shortened(whole, length), isBinary: text === null, isCut: whole.length > length };
}

/** Opens the dialog, from which the bytes can be saved. */
export function enlarge(bytes) {
  const { text, isBinary, isCut } = preview(bytes, dialogLength);
  const facts = [format.bytes(bytes.length), isBinary && "in hexadecimal", isCut && "save it to see the rest"];
  render(byId("whole-title"), facts.filter(Boolean).join(" · "));
  render(byId("whole-text"), text);
  URL.revokeObjectURL(byId("whole-save").getAttribute("href"));
  byId("whole-save").setAttribute("href", URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" })));
  /** @type {HTMLDialogElement} */ (byId("whole")).showModal();
}

function legible(text) {
  const escape = (mark) =>
    html("span", { class: "escape" }, escapes[mark] ?? `\\u{${mark.codePointAt(0).toString(16)}}`);
  // The captured marks are at the odd indices.
  return text.split(illegible).map((part, index) => (index % 2 ? escape(part) : part));
}

const pairsOf = (row) => row.flatMap((name, index) => (index % 2 ? [{ name, value: row[index + 1] }] : []));
const pageLink = ({ db, key, at, member, backwards }) => linkTo({ db, key, at, member, backwards });

export class ElementTable {
  #form;
  #page = null;
  #link = null;
  /** The contents of the cells that are cut. */
  #long = [];
  /** For the link of a page, the page from which the reader has come to it. A cursor only leads forward. */
  #earlier = new Map();

  /** Fills an empty form with the table and its controls. */
  constructor(form) {
    this.#form = form;
    form.append(/** @type {HTMLTemplateElement} */ (byId("elements-template")).content.cloneNode(true));
    const { sought, backwards, first, previous, next } = form.elements;
    onSubmit(form, () => {
      const hasCursors = ["list", "stream"].includes(this.#page.type);
      const target = hasCursors ? { at: sought.value } : { member: toBytes(sought.value) };
      go({ at: null, member: null, ...(sought.value ? target : {}) });
    });
    backwards.addEventListener("change", () => go({ ...firstPage, backwards: backwards.checked }));
    first.addEventListener("click", () => this.#turn({ at: null, member: null }));
    previous.addEventListener("click", () => this.#turn(this.#earlier.get(this.#link)));
    next.addEventListener("click", () => {
      const [here, target] = [place(), { at: this.#page.next, member: null }];
      if (pageLink(here) !== this.#link) return;
      this.#earlier.set(pageLink({ ...here, ...target }), { at: here.at, member: here.member });
      this.#turn(target);
    });
    form.addEventListener("click", ({ target }) => target.dataset.long && enlarge(this.#long[target.dataset.long]));
  }

  /** Shows the page that a place names, or nothing. */
  show(page, here) {
    const kind = kinds[page?.type];
    this.#form.hidden = !kind;
    [this.#page, this.#long] = [page, []];
    const rows = this.#form.querySelector(".scroll");
    if (!kind) return render(rows);
    const { sought, backwards, first, previous, next } = this.#form.elements;
    if (this.#link !== pageLink(here)) {
      this.#link = pageLink(here);
      if (document.activeElement !== sought) sought.value = here.member ? toText(here.member) ?? "" : "";
      rows.scrollTop = 0;
    }
    sought.placeholder = sought.ariaLabel = kind.seek;
    sought.pattern = { list: "\\d{1,15}", stream: "\\d{1,20}(-\\d{1,20})?" }[page.type] ?? ".*";
    backwards.checked = here.backwards;
    backwards.parentElement.hidden = ["hash", "set"].includes(page.type);
    first.hidden = !here.at && !here.member;
    previous.hidden = !this.#earlier.has(this.#link);
    next.hidden = !page.next;
    render(rows, page.rows.length > 0 && table(this.#columns(kind, here), page.rows));
    const end = here.at ? "There is nothing from here on." : "It is empty.";
    const absence = here.member ? `There is no such ${kind.units[0]}.` : end;
    const text = page.rows.length > 0 ? `${format.number(page.rows.length)} of ${sizeText(page)}` : absence;
    report(this.#form.querySelector(".outcome"), text, "neutral");
  }

  #turn(target) {
    // The button may disappear.
    this.#form.querySelector(".outcome").focus();
    go(target);
  }

  #columns({ columns, position }, { backwards }) {
    const { type, rows, index } = this.#page;
    if (type === "stream") return this.#streamColumns();
    const number = (row) => html("span", { class: "position" }, index + rows.indexOf(row) * (backwards ? -1 : 1));
    return [
      ...position ? [{ title: position, cell: number }] : [],
      ...columns.map((title, part) => ({ title, numeric: title === "Score", cell: (row) => this.#cell(row[part]) })),
    ];
  }

  #streamColumns() {
    const id = { title: "ID", cell: ([bytes]) => streamID(toText(bytes)) };
    const namesByRow = this.#page.rows.map((row) => pairsOf(row).map(({ name }) => toText(name)));
    const names = [...new Set(namesByRow.flat())];
    const isRegular = names.length <= columnLimit && namesByRow.every((own) => new Set(own).size === own.length) &&
      names.every((name) => name && name.length <= 40 && !illegible.test(name));
    if (!isRegular) return [id, { title: "Fields", cell: (row) => this.#fields(pairsOf(row)) }];
    const valuesOf = (title) => (row) =>
      pairsOf(row).filter(({ name }) => toText(name) === title).map(({ value }) => this.#cell(value));
    return [id, ...names.map((title) => ({ title, cell: valuesOf(title) }))];
  }

  #fields(pairs) {
    const field = ({ name, value }) => [html("dt", {}, this.#cell(name)), html("dd", {}, this.#cell(value))];
    return [
      html("dl", {}, pairs.slice(0, fieldLimit).map(field)),
      pairs.length > fieldLimit && html("small", {}, `and ${format.count(pairs.length - fieldLimit, "further field")}`),
    ];
  }

  #cell(bytes) {
    if (bytes.length === 0) return html("span", { class: "escape" }, "empty");
    const { text, isBinary, isCut } = preview(bytes, cellLength);
    return [
      isBinary && [html("span", { class: "escape" }, "hex"), " "],
      legible(text),
      isCut && html("button", { type: "button", "data-long": this.#long.push(bytes) - 1 },
        `Show ${format.bytes(bytes.length)}`),
    ];
  }
}

function streamID(id) {
  const time = parseInt(id);
  // An application may choose IDs that are not times.
  return html("span", { class: "position" }, id, time > 1e12 && time < 1e13 && html("small", {}, format.date(time)));
}
