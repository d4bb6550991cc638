// eidolon/shop.py as Durable Objects.
import { DurableObject } from "cloudflare:workers";

const SEATS = 10_000_000, CENTS = 2500;

export class Counter extends DurableObject {
  add([amount]) {
    const count = (this.ctx.storage.kv.get("count") ?? 0) + amount;
    this.ctx.storage.kv.put("count", count);
    return count;
  }
}

export class Show extends DurableObject {
  book({ order }) {
    const { sold, orders } = this.ctx.storage.kv.get("show") ?? { sold: 0, orders: 0 };
    if (!(order.seats > 0 && order.seats <= SEATS - sold))
      throw new Error("not that many seats are free");
    this.ctx.storage.kv.put("show", { sold: sold + order.seats, orders: orders + 1 });
    this.ctx.storage.kv.put(`order ${orders + 1}`, order);
    return { number: orders + 1, cents: order.seats * CENTS };
  }
}

export default {
  async fetch(request, classes) {
    const [, name, key, method] = new URL(request.url).pathname.split("/");
    return Response.json(await classes[name].getByName(key)[method](await request.json()));
  },
};
