import datetime


def attempt(name):
    def run(function):
        try:
            print(name, function())
        except Exception as error:
            print(name, "FAILED", type(error).__name__, error)
    return run


@attempt("tomli")
def _():
    import tomli
    return tomli.loads('a = 1\n[b]\nc = [1.5, "x"]\nd = 2024-01-02T03:04:05Z\n')


@attempt("pynmea2")
def _():
    import pynmea2
    m = pynmea2.parse("$GPGGA,184353.07,1929.045,S,02410.506,E,1,04,2.6,100.00,M,-33.9,M,,0000*6D")
    return m.latitude, m.timestamp, m.num_sats


@attempt("cachetools")
def _():
    import cachetools
    c = cachetools.LRUCache(maxsize=2)
    for n in (1, 2, 1, 3):
        c[n] = c.get(n, 0) + 1
    t = cachetools.TTLCache(2, 100)
    t["a"] = 1
    return dict(c), dict(t)


@attempt("transitions")
def _():
    from transitions import Machine

    class Gate:
        pass
    gate = Gate()
    Machine(gate, states=["open", "closed"], transitions=[["shut", "open", "closed"]],
            initial="open")
    gate.shut()
    return gate.state, gate.is_closed()


@attempt("croniter")
def _():
    import croniter
    c = croniter.croniter("*/15 8-9 * * mon-fri", datetime.datetime(2024, 3, 1, 9, 50))
    return [str(c.get_next(datetime.datetime)) for _ in range(2)]


@attempt("crontab")
def _():
    from crontab import CronTab
    tab = CronTab(tab="*/5 * * * * do this # why\n")
    return [str(j.slices) for j in tab]


@attempt("dateutil")
def _():
    from dateutil import parser, relativedelta
    return (parser.parse("1 March 2024 5pm"),
            datetime.date(2024, 1, 31) + relativedelta.relativedelta(months=1))


@attempt("dotenv")
def _():
    import io
    from dotenv import dotenv_values
    return dict(dotenv_values(stream=io.StringIO("A=1\nB='x y' # c\nexport C=${A}2\n")))


@attempt("construct")
def _():
    from construct import Byte, Const, GreedyBytes, Int16ub, Struct
    f = Struct("m" / Const(b"MB"), "n" / Int16ub, "u" / Byte, "r" / GreedyBytes)
    return f.parse(b"MB\0\5\1xyz").n, f.build(dict(n=1, u=2, r=b"q"))


@attempt("simplejson")
def _():
    import simplejson
    return simplejson.loads('{"a": 1.5}'), simplejson.dumps([1, None])


@attempt("six")
def _():
    import six
    return six.PY3, six.ensure_text(b"a"), list(six.iteritems({1: 2}))


@attempt("pytz")
def _():
    import pytz
    return pytz.timezone("Europe/Berlin").localize(datetime.datetime(2024, 7, 1)).isoformat()


@attempt("apscheduler")
def _():
    from apscheduler.triggers.cron import CronTrigger
    import pytz
    return CronTrigger(hour=2, timezone=pytz.utc).get_next_fire_time(
        None, datetime.datetime(2024, 1, 1, 3, tzinfo=pytz.utc))
