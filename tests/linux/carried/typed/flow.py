"""Jumps of all kinds, through all that they can pass."""
log = []


class Guard:
    def __init__(self, name, swallows=False, raises=False):
        self.name, self.swallows, self.raises = name, swallows, raises

    def __enter__(self):
        log.append("in " + self.name)
        return self.name, 1

    def __exit__(self, kind, error, trace):
        log.append("out %s %s" % (self.name, kind and kind.__name__))
        if self.raises:
            raise KeyError(self.name)
        return self.swallows


def loops(limit):
    for outer in range(limit):
        for inner in "abc":
            if inner == "b" and outer == 1:
                break
            if outer == 2:
                continue
            log.append((outer, inner))
        else:
            log.append("else")
            continue
        while outer < 3:
            outer += 1
            if outer == 2:
                continue
            log.append(outer)
        else:
            log.append("while else")
    for down in range(limit, -3, -2):
        if down < limit - 5:
            break
    else:
        return "through", down
    while True:
        while True:
            limit -= 1
            if limit % 3 == 0:
                break
        if limit < 0:
            return limit


def leave(how):
    for turn in [1, 2]:
        try:
            try:
                with Guard("a") as (name, _), Guard("b", how == "swallow"):
                    if how == "break":
                        break
                    if how == "continue":
                        continue
                    if how == "return":
                        return name
                    if how != "on":
                        raise ValueError(how)
                log.append("behind")
            except KeyError:
                log.append("never")
            except (TypeError, ValueError) as error:
                log.append(error.args)
                if how == "again":
                    raise
                if how == "other":
                    raise OSError(5) from error
                continue
            else:
                log.append("else")
        finally:
            for _ in range(2):
                log.append("finally %d" % turn)
    return "end"


def from_finally(how):
    turn = 0
    while turn < 3:
        turn += 1
        try:
            try:
                if turn == 1:
                    raise ValueError
                return "body"
            finally:
                if how == "break":
                    break
                if how == "continue":
                    continue
                if how == "return":
                    return "finally"
        finally:
            log.append(turn)
    for turn in "ab":
        try:
            1 / 0
        finally:
            continue
    return turn


def raised_amid_a_jump(_):
    for turn in "ab":
        with Guard("outer", swallows=True):
            with Guard("inner", raises=True):
                break
        log.append("goes on " + turn)


def unbound(how):
    try:
        raise KeyError(1)
    except KeyError as error:  # noqa: F841
        pass
    if how:
        late = 1
    return error if how else late  # noqa: F821


def context(_):
    try:
        try:
            {}[1]
        except BaseException:
            [][1]
    except IndexError as error:
        return type(error.__context__).__name__


def check():
    ways = "break continue return on swallow caught again other".split()
    for function, arguments in ((loops, (1, 4, 9)), (leave, ways), (from_finally, ways[:4]),
                                (raised_amid_a_jump, [0]), (unbound, (0, 1)), (context, [0])):
        for argument in arguments:
            try:
                print(function.__name__, argument, function(argument))
            except Exception as error:
                trace = error.__traceback__.tb_next
                print(type(error).__name__, type(error.__cause__).__name__, trace.tb_lineno)
            print(log)
            del log[:]
