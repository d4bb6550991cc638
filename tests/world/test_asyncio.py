"""asyncio: what a program prints is what it prints under CPython, which runs each one besides."""

import socket
import subprocess
import sys

from sets import slow
from world import WorldTest, wait_until

PROGRAMS = {
    "run cancels what was left": """
async def left():
    try: await asyncio.sleep(100)
    finally: print('cancelled')
async def main():
    task = asyncio.create_task(left())
    await asyncio.sleep(0)
    return 'result'
print(asyncio.run(main()))
async def other(): await asyncio.sleep(0.01)
asyncio.run(other())
""",
    "gather takes coroutines, tasks and futures": """
async def value(x):
    await asyncio.sleep(0.01 * x)
    return x
async def main():
    future = asyncio.get_running_loop().create_future()
    future.set_result('future')
    task = asyncio.create_task(value(1))
    print(await asyncio.gather(asyncio.sleep(0.01), value(2), task, future))
    print(await asyncio.gather())
asyncio.run(main())
""",
    "gather returns exceptions or raises the first": """
async def fail(x):
    await asyncio.sleep(0.01 * x)
    raise ValueError('failed', x)
async def main():
    print([str(e) for e in await asyncio.gather(fail(2), fail(1), return_exceptions=True)])
    try: await asyncio.gather(fail(2), fail(1), asyncio.sleep(0.05, 'ends'))
    except ValueError as error: print(error)
asyncio.run(main())
""",
    "cancel reaches the one that is waited for": """
async def inner():
    try: await asyncio.sleep(10)
    except asyncio.CancelledError as error:
        print('inner', error.args)
        raise
async def outer(): await asyncio.create_task(inner())
async def main():
    task = asyncio.create_task(outer())
    await asyncio.sleep(0.01)
    print(task.cancel('enough'), task.done(), task.cancelling())
    try: await task
    except asyncio.CancelledError as error: print('main', error.args)
    print(task.cancelled(), task.done(), task.cancel())
    try: task.result()
    except asyncio.CancelledError: print('no result')
asyncio.run(main())
""",
    "shield keeps what is behind it": """
async def work(event):
    await event.wait()
    print('worked')
    return 7
async def main():
    event = asyncio.Event()
    task = asyncio.create_task(work(event))
    try: await asyncio.wait_for(asyncio.shield(task), 0.01)
    except asyncio.TimeoutError: print('too late')
    event.set()
    print(await task)
asyncio.run(main())
""",
    "timeout ends a block": """
async def main():
    try:
        async with asyncio.timeout(0.01) as limit: await asyncio.sleep(10)
    except asyncio.TimeoutError: print('over', limit.expired())
    async with asyncio.timeout(10) as limit: await asyncio.sleep(0)
    print(limit.expired(), asyncio.current_task().cancelling())
    async with asyncio.timeout(None): await asyncio.sleep(0)
    try:
        async with asyncio.timeout(10):
            async with asyncio.timeout(0.01): await asyncio.sleep(10)
    except asyncio.TimeoutError: print('inner')
asyncio.run(main())
""",
    "wait tells done from pending": """
async def main():
    slow, fast = (asyncio.create_task(asyncio.sleep(t, t)) for t in (5, 0.01))
    done, pending = await asyncio.wait([slow, fast], return_when=asyncio.FIRST_COMPLETED)
    print(done == {fast}, pending == {slow})
    done, pending = await asyncio.wait([slow], timeout=0.01)
    print(len(done), len(pending), slow.done())
asyncio.run(main())
""",
    "as_completed gives the fastest first": """
async def main():
    for each in asyncio.as_completed([asyncio.sleep(t, t) for t in (0.05, 0.01, 0.03)]):
        print(await each)
asyncio.run(main())
""",
    "queues keep order, bound and count": """
async def producer(queue):
    for i in range(5):
        await queue.put(i)
        print('put', i)
async def consumer(queue):
    while True:
        item = await queue.get()
        await asyncio.sleep(0)
        print('took', item)
        queue.task_done()
async def main():
    queue = asyncio.Queue(2)
    task = asyncio.create_task(consumer(queue))
    await producer(queue)
    await queue.join()
    task.cancel()
    for kind in (asyncio.LifoQueue, asyncio.PriorityQueue):
        queue = kind()
        for item in (2, 3, 1): queue.put_nowait(item)
        print([queue.get_nowait() for _ in range(3)], queue.empty())
    try: queue.get_nowait()
    except asyncio.QueueEmpty: print('empty')
    queue = asyncio.Queue(1)
    queue.put_nowait(1)
    try: queue.put_nowait(2)
    except asyncio.QueueFull: print('full')
asyncio.run(main())
""",
    "locks give turns in order": """
async def user(name, lock):
    async with lock:
        print(name, 'in')
        await asyncio.sleep(0)
        print(name, 'out')
async def main():
    await asyncio.gather(*(user(i, lock) for lock in [asyncio.Lock()] for i in range(3)))
    await asyncio.gather(*(user(i, places) for places in [asyncio.Semaphore(2)] for i in range(4)))
    condition = asyncio.Condition()
    items = []
    async def taker():
        async with condition:
            await condition.wait_for(lambda: items)
            print('got', items.pop())
    tasks = [asyncio.create_task(taker()) for _ in range(2)]
    await asyncio.sleep(0)
    for item in 'ab':
        async with condition:
            items.append(item)
            condition.notify()
    await asyncio.gather(*tasks)
asyncio.run(main())
""",
    "a task group ends together": """
async def fail():
    await asyncio.sleep(0.01)
    raise ValueError('broken')
async def long():
    try: await asyncio.sleep(10)
    except asyncio.CancelledError: print('ended with the others'); raise
async def main():
    async with asyncio.TaskGroup() as group:
        a, b = group.create_task(asyncio.sleep(0.01, 1)), group.create_task(asyncio.sleep(0.02, 2))
    print(a.result(), b.result())
    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(long())
            group.create_task(fail())
            await asyncio.sleep(10)
    except Exception as error: print(type(error).__name__, error.exceptions[0].args)
asyncio.run(main())
""",
    "callbacks and timers run in order": """
async def main():
    loop = asyncio.get_running_loop()
    future = loop.create_future()
    loop.call_later(0.02, future.set_result, 'last')
    loop.call_later(0.01, print, 'timer')
    loop.call_later(0.005, print, 'never').cancel()
    loop.call_soon(print, 'soon')
    future.add_done_callback(lambda f: print('callback', f.result()))
    print(await future)
asyncio.run(main())
""",
    "threads and the loop": """
import threading_stand_in as threading
async def main():
    loop = asyncio.get_running_loop()
    print(await asyncio.to_thread(lambda a, b: a + b, 1, b=2))
    event = asyncio.Event()
    threading.start(lambda: loop.call_soon_threadsafe(event.set))
    await event.wait()
    print('set by a thread')
    try: await loop.run_in_executor(None, lambda: 1 / 0)
    except ZeroDivisionError: print('raised')
asyncio.run(main())
""",
    "a wrong use is said": """
async def main(): pass
for wrong in (lambda: asyncio.run(5), lambda: asyncio.get_running_loop()):
    try: wrong()
    except (ValueError, RuntimeError) as error: print(type(error).__name__, error)
async def nested():
    coroutine = main()
    try: asyncio.run(coroutine)
    except RuntimeError as error: print(error)
    await coroutine
    try: asyncio.create_task(5)
    except TypeError as error: print(error)
asyncio.run(nested())
""",
    "an older way to run a loop": """
async def work(loop):
    await asyncio.sleep(0.001)
    loop.stop()
loop = asyncio.new_event_loop()
asyncio.set_event_loop(loop)
loop.create_task(work(loop))
loop.run_forever()
print('stopped', loop.run_until_complete(asyncio.sleep(0, 'again')))
loop.close()
""",
    "async generators and comprehensions": """
class Count:
    def __init__(self, n): self.n = n
    def __aiter__(self): return self
    async def __anext__(self):
        if not self.n: raise StopAsyncIteration
        self.n -= 1
        await asyncio.sleep(0)
        return self.n
async def main():
    async for i in Count(3): print(i)
asyncio.run(main())
""",
}
# How a thread is begun has another name in a world.
THREADS = "threading_stand_in as threading"
START = "\nclass threading: start = staticmethod(lambda f: _thread.start_new_thread(f, ()))\n"
# CPython's loops have the clock of world_run: it counts what they compute and wait for, not what
# other processes take from them, which could let a longer wait end first.
CLOCK = """
import asyncio, selectors, time
def select(self, timeout=None, wait=selectors.DefaultSelector.select):
    global waited
    begun = time.monotonic()
    ready = wait(self, timeout)
    took = time.monotonic() - begun
    waited += took if timeout is None else min(took, max(timeout, 0))
    return ready
waited = 0
selectors.DefaultSelector.select = select
asyncio.BaseEventLoop.time = lambda self: time.process_time() + waited
"""

SERVER = """
import asyncio, _thread
async def handle(reader, writer):
%s
async def main():
    async with await asyncio.start_server(handle, '0.0.0.0', 8001) as server:
        await server.serve_forever()
_thread.start_new_thread(lambda: asyncio.run(main()), ())
"""


class AsyncioTest(WorldTest):
    @slow
    def test_programs_print_what_they_print_under_cpython(self):
        for name, program in PROGRAMS.items():
            with self.subTest(name):
                source = "import asyncio, _thread\n" + program.replace("import " + THREADS, START)
                command = [sys.executable, "-c", CLOCK + source]
                right = subprocess.check_output(command, text=True)
                self.assertEqual(self.world.exec(source), (right, False))

    def test_exception_that_nobody_asks_for_is_told(self):
        source = (
            "import asyncio\nasync def fail(): raise ValueError('unseen')\nasync def main():\n"
            "    asyncio.create_task(fail())\n    await asyncio.sleep(0.01)\nasyncio.run(main())"
        )
        output, raised = self.world.exec(source)
        self.assertIn("never retrieved", output)
        self.assertIn("ValueError: unseen", output)
        self.assertFalse(raised)

    def test_waiting_loop_writes_nothing(self):
        self.new_world(carriers=0)
        client = self.world.start_exec(
            "import asyncio\nasync def main():\n    asyncio.create_task(asyncio.sleep(3600))\n"
            "    print('go')\n    await asyncio.Event().wait()\nasyncio.run(main())"
        )
        client.expect("go\n")
        # Until that is acknowledged the network has a deadline of its own.
        wait_until(lambda: self.world.rest() > 60000, "only the program has a deadline")
        self.world.command("watch")
        self.world.command("forward 60000")
        self.assertEqual(self.world.stats()["pages_written"], 0)

    # --- streams

    def serve(self, body):
        lines = "".join("    " + line + "\n" for line in body.strip().split("\n"))
        self.world.exec(SERVER % lines)
        self.world.rest()  # it listens

    def test_writer_that_closes_at_once_has_sent_everything(self):
        for count in (3, 200000):
            with self.subTest(count):
                self.serve(f"writer.write(b'z' * {count})\nwriter.close()")
                client = self.world.connect(8001)
                self.assertEqual(len(client.read_to_end()), count)
                self.world.stop()
                self.setUp()

    def test_reader_reads_by_line_by_count_by_separator_and_to_the_end(self):
        self.serve(
            """
parts = [await reader.readline(), await reader.readexactly(3), await reader.readuntil(b';')]
parts += [await reader.read(2), await reader.read(), await reader.read(), reader.at_eof()]
writer.write(repr(parts).encode())
writer.close()"""
        )
        client = self.world.connect(8001)
        client.send(b"line\nabcto;xyrest")
        client.socket.shutdown(socket.SHUT_WR)
        right = [b"line\n", b"abc", b"to;", b"xy", b"rest", b"", True]
        self.assertEqual(client.read_to_end().decode(), repr(right))

    def test_stream_that_ends_too_early_says_what_came(self):
        self.serve(
            """
try: await reader.readexactly(10)
except asyncio.IncompleteReadError as error: writer.write(repr(error.partial).encode())
writer.close()"""
        )
        client = self.world.connect(8001, b"few")
        client.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(client.read_to_end(), b"b'few'")

    def test_refused_connection_raises(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]
        self.raises(
            "ConnectionRefusedError",
            f"import asyncio\nasyncio.run(asyncio.open_connection('10.0.2.2', {port}))",
        )

    def test_server_goes_on_after_a_client_that_breaks_its_handler(self):
        self.serve("print(1 / int(await reader.readline()))\nwriter.write(b'ok')\nwriter.close()")
        bad = self.world.connect(8001, b"0\n")
        good = self.world.connect(8001, b"1\n")
        self.assertEqual(good.read_to_end(), b"ok")
        bad.close()
