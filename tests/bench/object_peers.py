#!/usr/bin/env python3
"""Objects by HTTP, beside Restate and Durable Objects: `make bench-peers BENCH=objects`.

    tests/bench/object_peers.py [SYSTEM...] [ROW...]      by default all of each

Systems: eidolon restate workerd evicting qemu; `evicting` is workerd with its default settings.
Rows: counters bookings one-counter one-client kill size. The last two systems have only the first
row, unless you name others, and only eidolon has the last. RUN_S is the length of a row of rates.
Results: build/bench/objects.json."""

import os
import signal
import socket
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True

from instruments import load  # noqa: E402 (first: it finds tests/qemu)

import object_size  # noqa: E402
import object_systems as systems  # noqa: E402
from report import save_json, show_ns  # noqa: E402
from servers import BUILD  # noqa: E402

IS_QUICK = os.environ.get("QUICK", "") not in ("", "0")
RUN_S = float(os.environ.get("RUN_S") or (1 if IS_QUICK else 3))
SYSTEMS = {"eidolon": systems.Eidolon, "restate": systems.Restate, "workerd": systems.Workerd,
           "evicting": systems.EvictingWorkerd, "qemu": systems.EidolonOnQemu}
PEERS = ("restate", "workerd")
# The kind of object, the clients, the keys (None: all), the peers compared, and the least ratio.
RATES = {"counters": ("counters", 32, None, PEERS, 4), "bookings": ("shows", 32, None, PEERS, 2),
         "one-counter": ("counters", 32, 1, PEERS, 2),
         "one-client": ("counters", 1, None, ("restate",), 3)}
ROWS = (*RATES, "kill", "size")
SIZE_AIMS = {"run": 0.1, "a changed method": 0.1, "a conversion of all": 11}  # seconds
PAGES_AIM = 10  # for a call, with 32 clients


def isolate(names):
    """Restate looks for a new release at each start, and has no setting against that."""
    if "OBJECT_PEERS_ISOLATED" not in os.environ:
        if set(names) - {"eidolon", "qemu"}:
            systems.install_peers()
        os.environ["OBJECT_PEERS_ISOLATED"] = "1"
        os.execlp("unshare", "unshare", "-rn" if os.geteuid() else "-n", sys.executable, *sys.argv)
    if socket.if_nameindex() != [(1, "lo")]:
        sys.exit("this network namespace has more than loopback")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def measure_size():
    def report(text, work, **figures):
        print(f"  {text}", flush=True)
        results[work] = figures

    results = {}
    object_size.measure(report, object_size.QUICK_COUNT if IS_QUICK else object_size.COUNT)
    return results


def measure(name, rows):
    """Yields each row with its result."""
    if not (rows := [row for row in rows if row != "size"]):
        return
    with SYSTEMS[name]() as system:
        is_warm = set()
        for row in rows:
            if row == "kill":
                result = system.pause_at_kill()
                text = f"pause {show_ns(result['pause_s'] * 1e9)}, {result['failed']} calls failed"
            else:
                kind, clients, keys, *_ = RATES[row]
                if kind not in is_warm:
                    system.warm_up(kind)
                    is_warm.add(kind)
                result = system.rate(kind, clients, RUN_S, keys or system.keys[kind])
                text = f"{result['rate']:>6.0f} /s" + "".join(
                    f"  {part} {show_ns(result[part + '_s'] * 1e9):>7}"
                    for part in ("p50", "p99", "cpu")) + "".join(
                    f"  {result[part]:.4g} {part}" for part in ("pages", "bytes", "epochs")
                    if part in result)
            print(f"  {name:<8} {row:<12} {text}", flush=True)
            yield row, result


def show_table(results):
    def line(title, row, part, form, verdict=""):
        values = [results.get(name, {}).get(row, {}).get(part) for name in SYSTEMS]
        if any(value is not None for value in values):
            print(f"{title:<28}", *(f"{'' if one is None else format(one, form):>8}"
                                    for one in values), "", verdict)

    print(f"\n{'':<28}", *(f"{name:>8}" for name in SYSTEMS))
    ours = results.get("eidolon", {})
    for row, (*_, peers, aim) in RATES.items():
        verdict = ""
        if all(row in results.get(name, {}) for name in ("eidolon", *peers)):
            best = max(peers, key=lambda name: results[name][row]["rate"])
            ratio = ours[row]["rate"] / results[best][row]["rate"]
            verdict = f"{ratio:.1f} times {best}; aim {aim}: {'met' if ratio >= aim else 'MISSED'}"
        line(f"{row}: calls a second", row, "rate", ".0f", verdict)
    for row, (_, clients, *_) in RATES.items():
        pages = ours.get(row, {}).get("pages")
        line(f"{row}: pages a call", row, "pages", ".1f", "" if pages is None or clients == 1 else
             f"aim {PAGES_AIM}: {'met' if pages <= PAGES_AIM else 'MISSED'}")
    line("kill: pause in seconds", "kill", "pause_s", ".3f")
    line("kill: failed calls", "kill", "failed", "d")
    for row, aim in SIZE_AIMS.items():
        if row in ours:
            line(f"{row}: wait, s", row, "wait_s", ".3f",
                 f"aim {aim}: {'met' if ours[row]['wait_s'] <= aim else 'MISSED'}")


def main(words):
    if set(words) - {*SYSTEMS, *ROWS}:
        sys.exit(__doc__)
    names, rows = ([one for one in known if one in words] or list(known)
                   for known in (SYSTEMS, ROWS))
    isolate(names)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))  # to clean up
    tempfile.tempdir = BUILD  # a disk, and the same one for all
    print(f"{os.cpu_count()} processors, load {load():.1f} before. Times and counts are for one "
          "call; cpu is of all the system's processes.")
    results = {}
    for name in names:
        only_first = name in ("evicting", "qemu") and not set(words) & set(ROWS)
        results[name] = dict(measure(name, rows[:1] if only_first else rows))
        if name == "eidolon" and "size" in rows:
            results[name].update(measure_size())
        save_json(results, os.path.join(BUILD, "objects.json"))
    show_table(results)


if __name__ == "__main__":
    main(sys.argv[1:])
