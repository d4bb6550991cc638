"""Generators, and coroutines, which the old code does not tell from them."""
import asyncio
import contextlib

log = []


def inner():
    try:
        got = yield 1
        log.append(got)
        yield 2
    except KeyError:
        yield "caught"
    finally:
        log.append("closed")
    return "result"


def outer():
    log.append((yield from inner()))
    yield from [3, (yield 4)]


@contextlib.contextmanager
def opened(name):
    try:
        yield name
    finally:
        log.append("shut " + name)


class Later:
    def __await__(self):
        yield from asyncio.sleep(0).__await__()
        return "later"


class Session:
    def __init__(self, swallows):
        self.swallows, self.left = swallows, 3

    async def __aenter__(self):
        await asyncio.sleep(0)
        return self

    async def __aexit__(self, kind, error, trace):
        await asyncio.sleep(0)
        log.append(kind and kind.__name__)
        return self.swallows

    def __aiter__(self):
        return self

    async def __anext__(self):
        self.left -= 1
        if self.left < 0:
            raise StopAsyncIteration
        return self.left


async def at_once(value):
    return value


async def work(how):
    for _ in "ab":
        async with Session(how == "swallow") as session:
            async for left in session:
                if left == 1 and how == "stop":
                    break
                log.append(left)
            else:
                log.append("all")
            if how == "return":
                return await Later()
            if how == "break":
                break
            if how in ("swallow", "raise"):
                raise ValueError(how)
        log.append("behind")
    return await asyncio.gather(at_once(1), asyncio.create_task(at_once(2)))


def check():
    steps = outer()
    print(next(steps), steps.send("sent"), next(steps), steps.send(5), list(steps), log)
    steps = outer()
    print(next(steps), steps.throw(KeyError()), steps.close(), log)
    with opened("door") as name:
        print(name)
    for how in "on stop return break swallow raise".split():
        try:
            print(asyncio.run(work(how)), log)
        except ValueError as error:
            print(error, log)
        del log[:]
