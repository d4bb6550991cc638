"""What the cases of this directory share."""

import errno
import select

DEADLINE_S = 60  # for events that must come: only a case that fails waits this long


def say(what, look):
    """Print the result of look(), or the name of its error."""
    try:
        seen = look()
    except OSError as error:
        seen = errno.errorcode.get(error.errno, "no answer in time")
    print(f"{what}: {'done' if seen is None else seen}", flush=True)


def wait_for(file, events):
    """Whether poll(2) reports one of the events, an error or a hangup before the deadline."""
    waits = select.poll()
    waits.register(file, events)
    return bool(waits.poll(DEADLINE_S * 1000))
