"""A pool of forked worker processes that survives the death of one and ends them in order.

Each worker's parent is a reaper of its own (reaper.py).
"""

import multiprocessing
import multiprocessing.connection
import signal
import threading

from reaper import ENDING_SIGNALS, continue_under_reaper

CONTEXT = multiprocessing.get_context("fork")


def serve(function, items, pipe):
    continue_under_reaper()
    for index in iter(pipe.recv, None):
        pipe.send((function(items[index]), threading.active_count() == 1))


class Worker:
    def __init__(self, function, items):
        self.pipe, theirs = CONTEXT.Pipe()
        self.process = CONTEXT.Process(target=serve, args=(function, items, theirs))
        self.process.start()
        theirs.close()
        self.index = None  # of the item that it works on
        self.is_reusable = True

    def give(self, index):
        self.index = index
        self.pipe.send(index)

    def take(self):
        """The item's result, or a ChildProcessError if the process has died."""
        self.index, self.is_reusable = None, False
        try:
            if self.pipe.poll():
                result, self.is_reusable = self.pipe.recv()
                return result
        except (EOFError, OSError):
            pass
        self.process.join()
        return ChildProcessError(f"its process died with status {self.process.exitcode}")

    def finish(self):
        # Unread, a large result would block the worker.
        while self.process.is_alive():
            if multiprocessing.connection.wait([self.pipe, self.process.sentinel]) == [self.pipe]:
                self.take()
        self.process.join()

    def ask_to_end(self):
        if self.index is not None:
            self.process.terminate()
        try:
            self.pipe.send(None)
        except OSError:
            pass  # it has died


def run_in_workers(function, items, jobs):
    """Yields (item, function(item)) as they finish, with `jobs` running at a time. If a process
    dies, the result of its item is a ChildProcessError. If the caller leaves early, the busy
    workers get SIGTERM and are waited for.

    A process in which an item has left a thread is replaced. A thread that waits on a closed
    descriptor would read from the next socket with that number."""
    waiting = list(reversed(range(len(items))))
    workers, replaced = [], []
    try:
        while waiting or any(worker.index is not None for worker in workers):
            while len(workers) < min(jobs, len(waiting)):
                workers.append(Worker(function, items))
            for worker in workers:
                if worker.index is None and waiting:
                    worker.give(waiting.pop())
            busy = {source: worker for worker in workers if worker.index is not None
                    for source in (worker.pipe, worker.process.sentinel)}
            for worker in {busy[source] for source in multiprocessing.connection.wait(busy)}:
                item, result = items[worker.index], worker.take()
                if not worker.is_reusable:
                    workers.remove(worker)
                    replaced.append(worker)
                    worker.ask_to_end()
                yield item, result
    finally:
        for worker in workers:
            worker.ask_to_end()
        for worker in workers + replaced:
            worker.finish()


def on_ending_signals(handler):
    for number in ENDING_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, handler)
