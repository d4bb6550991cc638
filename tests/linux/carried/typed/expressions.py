"""Each operation, with its operands in their order; and the ways of arguments."""
log = []
next = iter = slice = isinstance = "hidden"
µs = 7


def see(value):
    log.append(value)
    return value


class Any:
    def __getitem__(self, key):
        return key

    def __matmul__(self, other):
        return "matmul"

    def __imatmul__(self, other):
        return "in place"


def operators(a, b):
    found = [a < b, a > b, a == b, a <= b, a >= b, a != b, a in [b], a not in [b], a is b,
             a is not b, a | b, a ^ b, a & b, a << b, a >> b, a + b, a - b, a * b, a // b, a / b,
             a % b, a ** b, -a, +a, ~a, not a, -a ** b, (-a) ** b, Any() @ 1]
    c, d = a, Any()
    c |= 8
    c ^= 1
    c &= 29
    c <<= 3
    c >>= 1
    c += 5
    c -= 1
    c *= 7
    c //= 2
    c %= 101
    c **= 2
    c /= 4
    d @= 1
    return found, c, d


def order(a, b):
    box, items = Any(), [0, 1, 2, 3]
    box.count = 1
    see(box).count += see(2)
    del log[0]
    items[see(1)] += see(10)
    items[see(2)], a = a, b = b, a
    del items[0], box.count
    items[:1] = see(1) < see(2) <= see(a) < see(9), see(0) and see(1) or see(2)
    first, *middle, (x, y), last = [1, 2, 3, (4, 5), 6]
    return (items, a, b, hasattr(box, "count"), first, middle, x, y, last, a, (a := a + 1), a,
            see(3) if a > b else see(4), box[1:2, ::3, ...], f"{a!r:>4} {b}", µs)


def constants(*_):
    return (None, True, 1.5, -0.0, 1e999, 2j, -17, 47, 48, 2 ** 70, -2 ** 61, b"\0\xff", "ü\n'\"{}",
            (1, ("a", 2.5)), (), {1: 2, "k": []}, {3}, "a text that is too long to be a name" * 2)


def takes(a, b=2, *more, c, d=[], **named):
    return a, b, more, c, d, sorted(named.items())


def calls(a, b):
    def only(*, x, y=a):
        return x, y

    def wrong(call):
        try:
            call()
        except TypeError:
            return "refused"
    return (takes(a, c=b), takes(*[a, b], 3, *(4,), c=5, **{"e": 6}, f=7), only(x=1),
            takes(b=a, a=b, d=0, c=1 if a else 2), "{}{k}".format(*[a], **{"k": b}),
            wrong(lambda: takes(1)), wrong(lambda: only(1)), (lambda p, q=b, *r: (p, q, r))(1))


def comprehensions(a, b):
    return ([x * y for x in range(a) if x for y in range(b) if y != 1], {x % b for x in range(a)},
            {x: [y + a for y in range(x)] for x in range(b)}, sum(x + b for x in range(a)),
            [f() for f in [lambda x=x: x + a for x in range(b)]])


def names(a, b):
    global made, gone
    import os.path
    import os.path as path
    from math import floor, sqrt as root_of
    made = gone = a
    del gone
    try:
        from math import nothing  # noqa: F401
    except ImportError:
        assert b, "b"
    return made, "gone" in globals(), os.path is path, floor(root_of(a))


def many(a, b):
    c = d = e = f = g = h = i = j = k = m = n = o = p = q = r = s = t = a
    t += b
    return (c + d + e + f + g + h + i + j + k + m + n + o + p + q + r + s + t + c + d + e + f + g
            + h + i + j + k + m + n + o + p + q + r + s + t)


def counter(start):
    step = 1

    def add(more=0):
        nonlocal start, step
        start += step + more
        step *= 2
        return start

    def look():
        return [start for _ in "a"], step
    return add, look


add, look = counter(10)
add()


def check():
    for function in operators, order, constants, calls, comprehensions, names, many:
        print(function(5, 3), log)
        del log[:]
    print(add(), add(more=3), look(), counter(0)[0](), takes(0, c=0)[4] is takes(1, c=1)[4])
