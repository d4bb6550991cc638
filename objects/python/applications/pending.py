"""Whether the work that an application has begun fits its new code: alarms, calls and tasks."""

from __future__ import annotations

import _thread
import collections
import functools
import inspect
import sys
from collections.abc import Iterator
from types import FrameType, FunctionType
from typing import Any

from _sessions import classes, imports, modules, redefinition, revision

# --- Alarms


def callee_of(application: Any, target: Any, method: str) -> tuple[str, Any] | None:
    """The name of what an alarm calls, and that or None. None: it is not the application's."""
    if type(target) is FunctionType:
        if target.__globals__.get("__program__") is not application:
            return None
        module, name = target.__module__, target.__qualname__
        if "<" in name or module not in application.modules:
            return f"{module}.{name}", target
        return f"{module}.{name}", revision.member_at(application.modules[module], name)
    if not any(program is application for program, _ in modules.origins(target)):
        return None
    cls = target if isinstance(target, type) else type(target)
    return f"{cls.__module__}.{cls.__qualname__}.{method}", getattr(target, method, None)


def problem_of(callee: Any, count: int) -> str | None:
    if not callable(callee):
        return "would not exist"
    successor = (getattr(callee, "__kwdefaults__", None) or {}).get("_successor_")
    if successor is not None and inspect.ismethod(callee):
        successor = functools.partial(successor, callee.__self__)
    try:
        inspect.signature(successor or callee).bind(*[None] * count)
    except TypeError as error:
        return f"would not take their arguments ({error})"
    except ValueError:
        pass  # it is written in C
    return None


def cancel(alarms: list[Any]) -> None:
    for alarm in alarms:
        alarm.cancel()


def check_alarms(deployment: Any) -> None:
    """After the conversions, which may set other alarms. Each kind of alarm is examined once."""
    kinds, stranded = collections.defaultdict(list), collections.defaultdict(list)
    for alarm in list(imports.own_part("alarms").active):
        target = alarm.target
        kind = target if isinstance(target, (type, FunctionType)) else type(target)
        kinds[id(kind), kind is target, alarm.method, len(alarm.arguments)].append(alarm)
    for (_, _, method, count), alarms in kinds.items():
        target = alarms[0].target
        if (found := callee_of(deployment.application, target, method)) is None:
            continue
        name, callee = found
        if problem := problem_of(callee, count):
            stranded[name].append((problem, alarms))
        elif type(target) is FunctionType and target not in redefinition.functions_behind(callee):
            for alarm in alarms:  # its name is an alias now
                redefinition.assign(deployment, alarm, "target", callee)
    for name, groups in stranded.items():
        alarms = [alarm for _, group in groups for alarm in group]
        deployment.plan.lose(
            name, f"has {len(alarms)} pending alarm{'s' * (len(alarms) != 1)}, and {groups[0][0]}",
            "Keep its name and parameters until they have fired", "to cancel them",
            functools.partial(cancel, alarms))


# --- Calls and tasks


def frames_of_task(task: Any) -> Iterator[FrameType]:
    step = task.get_coro()
    while (frame := getattr(step, "cr_frame", None)) is not None:
        yield frame
        step = step.cr_await


def frames_of_thread(thread: int) -> Iterator[FrameType]:
    frame = sys._current_frames().get(thread)
    while frame is not None:
        yield frame
        frame = frame.f_back


def is_outdated(application: Any, frame: FrameType) -> bool:
    codes = [one.__code__ for one in application.functions if one.__globals__ is frame.f_globals
             and one.__code__.co_qualname == frame.f_code.co_qualname]
    return bool(codes) and frame.f_code not in codes and (
        classes.instructions_of(frame.f_code) not in map(classes.instructions_of, codes))


def conflict_in(application: Any, frames: Iterator[FrameType], converted: set[int]) -> str | None:
    """The function that would continue with a converted object, or with its old code."""
    for frame in frames:
        if frame.f_globals.get("__program__") is application and (
                not converted.isdisjoint(id(type(one)) for one in frame.f_locals.values())
                or is_outdated(application, frame)):
            return f"{frame.f_globals['__name__']}.{frame.f_code.co_qualname}"
    return None


def check_calls(deployment: Any, changes: list[Any]) -> None:
    """Before the conversions. `changes`: the updates that have some."""
    application, plan = deployment.application, deployment.plan
    converted = {key for one in changes for key in one.conversions}
    titles = ", ".join(sorted({one.new.__qualname__ for one in changes}))
    what = f"has not returned, and would continue with its old code after {titles} is converted"
    tasks = collections.defaultdict(list)
    for turn in application.turns.values():
        for task in list(turn.loop.tasks) if turn.loop else ():
            if name := conflict_in(application, frames_of_task(task), converted):
                tasks[name].append(task)
    for name, found in tasks.items():
        plan.lose(name, what, "Deploy when it has returned", "to cancel it",
                  functools.partial(deployment.cancelled.extend, found))
    calls = imports.own_module("_rpc.scheduler").pool.by_thread
    for thread in calls.copy().keys() - {_thread.get_ident()}:
        if name := conflict_in(application, frames_of_thread(thread), converted):
            plan.refuse(f"{name} {what}", "Deploy when it has returned, or end it with "
                        "eidolon.interrupt(OBJECT)")
