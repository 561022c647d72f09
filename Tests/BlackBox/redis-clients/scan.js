// Prints the keys that a scan with node-redis returns. Usage: node scan.js PORT COUNT
const { createClient } = require("redis");

async function main(port, count) {
  const client = createClient({ url: `redis://127.0.0.1:${port}` });
  await client.connect();
  let printed = 0;
  for await (const key of client.scanIterator({ MATCH: "item:*", COUNT: count })) {
    console.log(key);
    if (++printed === 1000) break;
  }
  await client.quit();
}

main(...process.argv.slice(2).map(Number));
