# SQLite's WAL mode rests on locks of byte ranges and on a file that all map.
# Inspired by microsoft/WSL #2395.
import os
import sqlite3
import tempfile


def count_up(path):
    base = sqlite3.connect(path, timeout=120, isolation_level=None)
    for _ in range(100):
        base.execute("begin immediate")
        (value,), = base.execute("select n from counter")
        base.execute("update counter set n = ?", [value + 1])
        base.execute("commit")


for mode in "wal", "delete":
    with tempfile.TemporaryDirectory() as folder:
        path = folder + "/base"
        base = sqlite3.connect(path)
        base.executescript(f"pragma journal_mode={mode}; pragma synchronous=off;"
                           "create table counter(n); insert into counter values (0)")
        base.close()
        for _ in range(3):
            if os.fork() == 0:
                count_up(path)
                os._exit(0)
        ends = [os.wait()[1] for _ in range(3)]
        base = sqlite3.connect(path)
        print(mode, ends, *base.execute("select n from counter"),
              *base.execute("pragma integrity_check"))
