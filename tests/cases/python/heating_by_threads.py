# A heating that several threads steer: timers, conditions, events, a queue with its workers.
import queue
import threading
import time

log = []
lock = threading.Lock()


def note(*words):
    with lock:
        log.append(words)


def every(seconds, stop, call):
    count = 0
    while not stop.wait(seconds):
        call()
        count += 1
        if count == 3:
            stop.set()


stop = threading.Event()
thread = threading.Thread(target=every, args=(0.02, stop, lambda: note("tick")),
                          name="beat", daemon=True)
thread.start()
thread.join(5)
print(len(log), thread.is_alive(), stop.is_set(), thread.name, thread.daemon)

timer = threading.Timer(0.02, note, args=("late",), kwargs={})
cancelled = threading.Timer(0.02, note, args=("never",))
timer.start()
cancelled.start()
cancelled.cancel()
timer.join()
cancelled.join()
print(log[3:])

condition, temperature = threading.Condition(), [18]


def heat():
    for _ in range(4):
        time.sleep(0.01)
        with condition:
            temperature[0] += 1
            condition.notify_all()


threading.Thread(target=heat).start()
with condition:
    print(condition.wait_for(lambda: temperature[0] >= 21, timeout=5), temperature[0])
    print(condition.wait_for(lambda: temperature[0] >= 99, timeout=0.1))

jobs, results = queue.Queue(), []


def work():
    while True:
        job = jobs.get()
        if job is None:
            jobs.task_done()
            return
        try:
            results.append(10 // job)
        except ZeroDivisionError as error:
            results.append(type(error).__name__)
        finally:
            jobs.task_done()


workers = [threading.Thread(target=work) for _ in range(3)]
for worker in workers:
    worker.start()
for job in (1, 2, 0, 5, None, None, None):
    jobs.put(job)
jobs.join()
for worker in workers:
    worker.join()
print(sorted(results, key=str), jobs.empty(), jobs.unfinished_tasks)
try:
    jobs.get(timeout=0.02)
except queue.Empty:
    print("Empty")
small = queue.Queue(1)
small.put(1)
try:
    small.put(2, timeout=0.02)
except queue.Full:
    print("Full")
best = queue.PriorityQueue()
for item in ((3, "c"), (1, "a"), (2, "b")):
    best.put(item)
print([best.get()[1] for _ in range(3)])

own = threading.local()
own.x = "main"
seen = []


def look():
    seen.append(getattr(own, "x", None))
    own.x = "thread"


thread = threading.Thread(target=look)
thread.start()
thread.join()
print(seen, own.x)

barrier = threading.Barrier(3)
passed = []


def meet(n):
    barrier.wait(timeout=5)
    passed.append(n)


threads = [threading.Thread(target=meet, args=(n,)) for n in range(3)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(sorted(passed))
again = threading.RLock()
with again:
    with again:
        print(again.acquire(blocking=False))
        again.release()
print(lock.acquire(timeout=0.01), lock.acquire(timeout=0.01), lock.locked())
lock.release()
try:
    lock.release()
except RuntimeError:
    print("RuntimeError")


class Poller(threading.Thread):
    def __init__(self):
        super().__init__(name="poller")
        self.done = 0

    def run(self):
        self.done = threading.current_thread().name


poller = Poller()
poller.start()
poller.join()
print(poller.done, threading.current_thread() is threading.main_thread())
try:
    poller.start()
except RuntimeError:
    print("started once only")
caught = []
threading.excepthook = lambda args: caught.append((args.exc_type.__name__, args.thread.name))
thread = threading.Thread(target=lambda: 1 / 0, name="bad")
thread.start()
thread.join()
print(caught)
