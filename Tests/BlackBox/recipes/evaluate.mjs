// Evaluates each line of the input with the recipes, and prints the result as JSON.
import { createInterface } from "node:readline";
import { add } from "./counter.mjs";
import { Lock } from "./lock.mjs";
import { Mirror } from "./mirror.mjs";
import { pages } from "./paging.mjs";

const lock = new Lock(process.argv[2]), mirror = new Mirror(process.argv[2]);
const follow = async () => void (await mirror.load()).follow();
async function keys() {
  const found = [];
  for await (const page of pages(process.argv[2], { limit: 2 })) found.push(...page.keys.map(({ key }) => key));
  return found;
}
for await (const line of createInterface({ input: process.stdin })) {
  const result = await Promise.resolve(eval(line)).catch((error) => error.message);
  console.log(JSON.stringify(typeof result === "bigint" ? Number(result) : result ?? null));
}
process.exit();
