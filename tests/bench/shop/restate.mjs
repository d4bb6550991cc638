// eidolon/shop.py as virtual objects of Restate. The argument is the port.
import http2 from "node:http2";
import * as restate from "@restatedev/restate-sdk";

Promise.withResolvers ??= () => { // the SDK expects Node.js 22
  const parts = {};
  parts.promise = new Promise((resolve, reject) => Object.assign(parts, { resolve, reject }));
  return parts;
};

const SEATS = 10_000_000, CENTS = 2500;

async function add(context, [amount]) {
  const count = ((await context.get("count")) ?? 0) + amount;
  context.set("count", count);
  return count;
}

async function book(context, { order }) {
  const { sold, orders } = (await context.get("show")) ?? { sold: 0, orders: 0 };
  if (!(order.seats > 0 && order.seats <= SEATS - sold))
    throw new restate.TerminalError("not that many seats are free");
  context.set("show", { sold: sold + order.seats, orders: orders + 1 });
  context.set(`order ${orders + 1}`, order);
  return { number: orders + 1, cents: order.seats * CENTS };
}

const options = { journalRetention: 0 }; // the others keep no history of calls either
const services = [
  restate.object({ name: "counters", handlers: { add }, options }),
  restate.object({ name: "shows", handlers: { book }, options }),
];
const handler = restate.createEndpointHandler({ services });
http2.createServer(handler).listen(process.argv[2], "127.0.0.1");
