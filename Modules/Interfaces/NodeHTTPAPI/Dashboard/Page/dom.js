// Builds and updates elements. Strings only ever become text nodes or attribute values, never markup.

export const byId = (id) => document.getElementById(id);

/**
 * Returns the fields of a form, by their names.
 * @returns {Record<string, HTMLInputElement>}
 */
export const fieldsOf = (id) => byId(id).elements;

/** Creates an HTML element. Attributes and children that are null, undefined or false are left out. */
export const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

/** Creates an SVG element, like `html`. */
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

export const dot = (color) => html("span", { class: `dot ${color}` });
export const badge = (color, text) => html("span", { class: `badge ${color}` }, text);
export const empty = (text) => html("p", { class: "empty" }, text);

/** Creates a table. Each column has a `title`, a function `cell` from a row to its content, and may be `numeric`. */
export function table(columns, rows, rowAttributes = () => ({})) {
  const style = (column) => column.numeric && "number";
  const cells = (row) =>
    columns.map((column, index) =>
      index === 0
        ? html("th", { scope: "row" }, column.cell(row))
        : html("td", { class: style(column), "data-label": column.title }, column.cell(row)));
  const titles = columns.map((column) => html("th", { scope: "col", class: style(column) }, column.title));
  return html("table", {},
    html("thead", {}, html("tr", {}, titles)),
    html("tbody", {}, rows.map((row) => html("tr", rowAttributes(row), cells(row)))));
}

/**
 * Makes the content of an element equal to `children`. It changes only what differs, so that the focus, a selection
 * and scroll positions survive. Elements are reused, so listeners belong on `parent`.
 */
export function render(parent, ...children) {
  const wanted = nodes(children);
  wanted.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (!old.isEqualNode(node)) update(old, node);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

/** Shows how an action has ended. */
export function report(outcome, text = "", color = "good") {
  outcome.className = `outcome ${color}`;
  outcome.textContent = text;
}

/** Runs an action, and shows in `outcome` the text that it returns, or its error. Ignores a repeated click. */
export async function attempt(outcome, action) {
  if (outcome.ariaBusy === "true") return;
  outcome.ariaBusy = "true";
  report(outcome);
  try {
    report(outcome, await action());
  } catch (error) {
    report(outcome, error.message, "bad");
  } finally {
    outcome.ariaBusy = "false";
  }
}

/** Handles a form in place of the browser. */
export function onSubmit(form, handle) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    handle();
  });
}

const isPresent = (value) => value !== null && value !== undefined && value !== false;

function nodes(children) {
  return children.flat(Infinity).filter(isPresent).map((child) => (child instanceof Node ? child : new Text(child)));
}

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (isPresent(value)) element.setAttribute(name, value);
  }
  element.append(...nodes(children));
  return element;
}

function update(old, node) {
  if (old instanceof Text) {
    old.data = node.data;
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!node.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of node.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  render(old, ...node.childNodes);
}
