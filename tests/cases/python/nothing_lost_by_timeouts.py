# Work that is waited for with a timeout: no item, lock or result may get lost.
import asyncio


async def produce(queue):
    for number in range(8):
        await queue.put(number)
        await asyncio.sleep(0.02 * number)
    await queue.put(None)


async def consume(queue):
    got, timeouts = [], 0
    while True:
        try:
            item = await asyncio.wait_for(queue.get(), 0.05)
        except asyncio.TimeoutError:
            timeouts += 1
            continue
        if item is None:
            return got, timeouts > 0
        got.append(item)


async def worker(name, lock, order):
    async with lock:
        order.append(name)
        await asyncio.sleep(0.05)


async def fails(after, what):
    await asyncio.sleep(after)
    raise what


async def main():
    queue = asyncio.Queue(maxsize=2)
    print(await asyncio.gather(produce(queue), consume(queue)))
    lock, order = asyncio.Lock(), []
    tasks = [asyncio.create_task(worker(n, lock, order)) for n in "abcd"]
    await asyncio.sleep(0.02)
    tasks[1].cancel()
    results = await asyncio.gather(*tasks, return_exceptions=True)
    print(order, [type(r).__name__ for r in results], lock.locked())

    results = await asyncio.gather(fails(0.02, KeyError("k")), asyncio.sleep(0.01, "slept"),
                                   fails(0, ValueError("v")), return_exceptions=True)
    print([type(r).__name__ for r in results])
    try:
        await asyncio.gather(fails(0.02, KeyError("k")), fails(0, ValueError("v")))
    except ValueError as error:
        print("first", error)

    done, pending = await asyncio.wait(
        [asyncio.create_task(asyncio.sleep(t, t)) for t in (0.01, 5)],
        timeout=0.2, return_when=asyncio.ALL_COMPLETED)
    print([t.result() for t in done], len(pending))
    for task in pending:
        task.cancel()
    for future in asyncio.as_completed([asyncio.sleep(t, t) for t in (0.06, 0.0, 0.03)]):
        print(await future, end=" ")
    print()
    shielded = asyncio.create_task(asyncio.sleep(0.1, "kept"))
    try:
        await asyncio.wait_for(asyncio.shield(shielded), 0.01)
    except asyncio.TimeoutError:
        print("timeout", await shielded)
    try:
        async with asyncio.timeout(0.01):
            await asyncio.sleep(1)
    except TimeoutError:
        print("TimeoutError")
    event, condition = asyncio.Event(), asyncio.Condition()

    async def waiter(n):
        await event.wait()
        async with condition:
            await condition.wait_for(lambda: len(order) > 3 + n)
        return n

    tasks = [asyncio.create_task(waiter(n)) for n in range(2)]
    event.set()
    for _ in range(3):
        await asyncio.sleep(0.01)
        async with condition:
            order.append("x")
            condition.notify_all()
    print(await asyncio.gather(*tasks))
    semaphore = asyncio.Semaphore(2)
    running, most = 0, 0

    async def limited():
        nonlocal running, most
        async with semaphore:
            running += 1
            most = max(most, running)
            await asyncio.sleep(0.01)
            running -= 1

    async with asyncio.TaskGroup() as group:
        for _ in range(6):
            group.create_task(limited())
    print(most, running)
    print(await asyncio.to_thread(sum, [1, 2, 3]))
    print(await asyncio.get_running_loop().run_in_executor(None, max, 4, 9))


asyncio.run(main())
