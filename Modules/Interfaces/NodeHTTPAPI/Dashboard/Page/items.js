// @ts-check
// Scans or queries a table or an index, or runs a SELECT, and shows the items a page at a time.

import * as api from "./api.js";
import { attributeName, attributeValue, indexesOf, keysOf } from "./attributes.js";
import { byId, fieldsOf, html, onSubmit, render, report, table } from "./dom.js";
import * as format from "./format.js";

const pageLength = 50;
const columnLimit = 12;
export const cellLength = 48;

const fields = fieldsOf("query");
const { statement } = fieldsOf("select");
const outcome = byId("items-outcome");

/** The description of the open table, and the key attributes of what is read. */
let open = null;
let keys = [];
/** The `operation` and its `parameters`, where this page and the earlier ones start, and the `answer`. */
let page = null;
let loading = null;

export function setUpItems() {
  onSubmit(byId("query"), () => load({ operation: "Query", parameters: conditions(), starts: [] }));
  onSubmit(byId("select"), () =>
    load({ operation: "Select", parameters: { Statement: statement.value }, starts: [] }));
  byId("scan").addEventListener("click", scan);
  fields.source.addEventListener("change", chooseSource);
  byId("conditions").addEventListener("change", showOperands);
  const turn = (starts) => {
    // The button may disappear.
    outcome.focus();
    load({ ...page, starts });
  };
  byId("earlier-items").addEventListener("click", () => turn(page.starts.slice(0, -1)));
  byId("later-items").addEventListener("click", () => turn([...page.starts, nextStart()]));
  byId("items").addEventListener("click", ({ target }) => {
    if (target instanceof HTMLButtonElement) enlargeItem(page.answer.Items[target.value]);
  });
}

export function enlargeItem(item) {
  render(byId("item-text"), attributeValue({ M: item }, ""));
  byId("tables-view").querySelector("dialog").showModal();
}

/** Opens a table, or none. A newer description of the open one leaves the query as it is. */
export function showItemsOf(description) {
  const [earlier, source] = [open, fields.source.value];
  open = description;
  byId("query").hidden = !open;
  if (!open) {
    loading?.abort();
    return byId("tables-view").querySelector("dialog").close();
  }
  const option = ({ IndexName: value, Backfilling: disabled }) => html("option", { value, disabled }, `Index ${value}`);
  render(fields.source, html("option", { value: "" }, "Table"), indexesOf(open).map(option));
  const isSame = earlier?.TableId === open.TableId && (!source || indexNamed(source));
  fields.source.value = isSame ? source : "";
  if (isSame) return;
  statement.value = `SELECT * FROM "${open.TableName}"`;
  chooseSource();
}

const indexNamed = (name) => indexesOf(open).find(({ IndexName }) => IndexName === name);
const nextStart = () => page.answer.NextToken ?? page.answer.LastEvaluatedKey;
const scan = () => load({ operation: "Scan", parameters: {}, starts: [] });

function chooseSource() {
  keys = keysOf(open, indexNamed(fields.source.value));
  byId("conditions").replaceChildren(...keys.flatMap(fieldsFor));
  showOperands();
  scan();
}

function fieldsFor({ label, type, isSort }, place) {
  const input = (title, name) =>
    html("label", { class: "wide" }, title, html("input", {
      name: `${name}${place}`, required: "", autocomplete: "off", autocapitalize: "off", spellcheck: "false",
      placeholder: type === "B" && "Base64",
    }));
  if (!isSort) return [input(label, "first")];
  const operators = ["any", "=", "<", "<=", ">", ">=", "between", type !== "N" && "begins with"].filter(Boolean);
  const choice = html("select", { name: `operator${place}` }, operators.map((name) => html("option", {}, name)));
  return [html("label", {}, label, choice), input("Sort key", "first"), input("Up to", "last")];
}

/** Leaves only the inputs that the operators need. */
function showOperands() {
  const show = (input, isNeeded) => (input.disabled = input.parentElement.hidden = !isNeeded);
  keys.forEach(({ isSort }, place) => {
    if (!isSort) return;
    show(fields[`first${place}`], fields[`operator${place}`].value !== "any");
    show(fields[`last${place}`], fields[`operator${place}`].value === "between");
  });
}

/** Returns the parameters of the query in the form. Names and values never become a part of the expression. */
function conditions() {
  const [names, values] = [{}, {}];
  const terms = keys.flatMap(({ name, type, isSort }, place) => {
    const operator = isSort ? fields[`operator${place}`].value : "=";
    if (operator === "any") return [];
    const key = `#key${place}`;
    names[key] = name;
    const operand = (field) => {
      const { value } = fields[`${field}${place}`];
      values[`:${field}${place}`] = { [type]: type === "S" ? value : value.trim() };
      return `:${field}${place}`;
    };
    if (operator === "between") return `${key} BETWEEN ${operand("first")} AND ${operand("last")}`;
    if (operator === "begins with") return `begins_with(${key}, ${operand("first")})`;
    return `${key} ${operator} ${operand("first")}`;
  });
  return {
    KeyConditionExpression: terms.join(" AND "), ExpressionAttributeNames: names, ExpressionAttributeValues: values,
    ScanIndexForward: !fields.descending.checked,
  };
}

function read(operation, parameters, start, signal) {
  if (operation !== "Select") {
    return api.readTables(operation, {
      ...parameters, TableName: open.TableName, IndexName: fields.source.value || undefined, Limit: pageLength,
      ExclusiveStartKey: start,
    }, signal);
  }
  // A call has one statement, whose first word decides whether it writes.
  if (!/^\s*select\b/i.test(parameters.Statement)) throw new Error("This page only reads: begin with SELECT.");
  return api.readTables("ExecuteStatement", { ...parameters, Limit: pageLength, NextToken: start }, signal);
}

async function load({ operation, parameters, starts }) {
  loading?.abort();
  const { signal } = (loading = new AbortController());
  render(byId("items"));
  byId("earlier-items").hidden = byId("later-items").hidden = true;
  report(outcome, "Reading…", "neutral");
  try {
    const answer = await read(operation, parameters, starts.at(-1), signal);
    if (signal.aborted) return;
    page = { operation, parameters, starts, answer };
    draw();
  } catch (error) {
    if (!signal.aborted) report(outcome, error.message, "bad");
  }
}

function draw() {
  const [items, next] = [page.answer.Items, nextStart()];
  const found = items.flatMap(Object.keys);
  const keyNames = [...keys, ...keysOf(open)].map(({ name }) => name).filter((name) => found.includes(name));
  const names = [...new Set([...keyNames, ...found])];
  const columns = names.slice(0, columnLimit).map((name, place) => ({
    title: format.shortened(attributeName(name), cellLength),
    cell(item) {
      const text = Object.hasOwn(item, name) && format.shortened(attributeValue(item[name]), cellLength);
      return place > 0 ? text : html("button", { type: "button", value: items.indexOf(item) }, text || "–");
    },
  }));
  render(byId("items"), items.length > 0 && table(columns, items));
  byId("earlier-items").hidden = page.starts.length === 0;
  byId("later-items").hidden = !next;
  const count = `${format.count(items.length, "item")}, ${next ? "and more may follow" : "and no more"}`;
  const rest = names.length > columnLimit ? " Click a key to see the attributes that have no column." : "";
  report(outcome, `${page.operation}, page ${page.starts.length + 1}: ${count}.${rest}`, "neutral");
}
