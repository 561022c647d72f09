// @ts-check
// The names and values of items as text, from which a reader can tell their types. Numbers stay strings, and so exact.

/** What a reader cannot see or tell from a plain space, and what changes the order of the text around it. */
const illegible = /(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;

const quoted = (text) => JSON.stringify(text).replace(illegible, (mark) => `\\u{${mark.codePointAt(0).toString(16)}}`);

export const attributeName = (name) => (/^[\w.#-]+$/.test(name) ? name : quoted(name));

/** Returns a value of DynamoDB's JSON in one line, or with an `indent`, in a line for each of its parts. */
export function attributeValue(value, indent = null) {
  const [[type, content]] = Object.entries(value);
  const inner = indent === null ? null : `${indent}  `;
  const joined = (parts) =>
    inner && parts.length > 0 ? `\n${inner}${parts.join(`,\n${inner}`)}\n${indent}` : parts.join(", ");
  const member = ([name, part]) => `${attributeName(name)}: ${attributeValue(part, inner)}`;
  switch (type) {
    case "S": return quoted(content);
    case "B": return `base64(${content})`;
    case "NULL": return "null";
    case "N": case "BOOL": return String(content);
    case "L": return `[${joined(content.map((part) => attributeValue(part, inner)))}]`;
    case "M": return `{${joined(Object.entries(content).map(member))}}`;
    default: return `set(${content.map((part) => attributeValue({ [type[0]]: part })).join(", ")})`;
  }
}

export const indexesOf = (table) => [...table.GlobalSecondaryIndexes ?? [], ...table.LocalSecondaryIndexes ?? []];

/** Returns the key attributes of a table, or of one of its indexes. */
export function keysOf(table, source = table) {
  return source.KeySchema.map(({ AttributeName: name, KeyType }) => {
    const type = table.AttributeDefinitions.find(({ AttributeName }) => AttributeName === name).AttributeType;
    const label = `${attributeName(name)} (${{ S: "string", N: "number", B: "binary" }[type]})`;
    return { name, type, label, isSort: KeyType === "RANGE" };
  });
}
