"""timetable.py PORT: a scheduler on apscheduler, for one client.

Each line of the client, `NAME SECONDS`, orders a job for so much later. One more job, `tick`, is
due at each full second. The client is told of each run: `NAME TIME`, with the time at which it was
due. Jobs are only in memory."""

import socket
import sys
from datetime import datetime, timedelta, timezone

from apscheduler.events import EVENT_JOB_EXECUTED
from apscheduler.executors.pool import ThreadPoolExecutor
from apscheduler.schedulers.background import BackgroundScheduler

# A run that is late is made up for.
NONE_LEFT_OUT = {"coalesce": False, "misfire_grace_time": None, "max_instances": 1000}


def work():
    pass


def main(port):
    scheduler = BackgroundScheduler(executors={"default": ThreadPoolExecutor(1)},
                                    job_defaults=NONE_LEFT_OUT, timezone="UTC")
    scheduler.add_job(work, "cron", second="*", id="tick")
    with socket.create_server(("", int(port))) as server:
        client, _ = server.accept()

    def tell(run):
        client.sendall(f"{run.job_id} {run.scheduled_run_time.timestamp():.0f}\n".encode())

    scheduler.add_listener(tell, EVENT_JOB_EXECUTED)
    scheduler.start()
    for line in client.makefile():
        name, seconds = line.split()
        due = datetime.now(timezone.utc) + timedelta(seconds=float(seconds))
        scheduler.add_job(work, "date", run_date=due, id=name)
    scheduler.shutdown()


if __name__ == "__main__":
    main(*sys.argv[1:])
