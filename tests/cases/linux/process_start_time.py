# `ps -o lstart` and .NET's Process.StartTime add a process's start ticks to the time of boot.
# Inspired by microsoft/WSL #974.
import os
import subprocess
import time

from probe import say


def boot():
    return int(next(x for x in open("/proc/stat") if x.startswith("btime")).split()[1])


def began(pid):
    ticks = open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()[19]
    return int(ticks) / os.sysconf("SC_CLK_TCK")


def uptime():
    return float(open("/proc/uptime").read().split()[0])


before, up_before = time.time(), time.clock_gettime(time.CLOCK_BOOTTIME)
child = subprocess.Popen(["sleep", "30"])
after, up_after = time.time(), time.clock_gettime(time.CLOCK_BOOTTIME)
say("start by btime", lambda: before - 2 <= boot() + began(child.pid) <= after + 2)
say("start by CLOCK_BOOTTIME", lambda: up_before - 0.1 <= began(child.pid) <= up_after + 0.1)
say("btime and uptime make now", lambda: time.time() - 3 < boot() + uptime() < time.time() + 3)
say("the parent is older", lambda: began(os.getpid()) <= began(child.pid))
say("/proc/PID is as old as it", lambda: before - 2 <= os.stat(f"/proc/{child.pid}").st_mtime)
child.kill()
child.wait()
