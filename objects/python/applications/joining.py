"""`object import` and `get --at --to`: objects whose application is deployed here take its code.

That is a deployment of unchanged sources with an adoption, so it has the same plan and the same
undo. Its last step gives the objects their names."""

from __future__ import annotations

import sys
import weakref
from collections.abc import Callable
from typing import Any

from _rpc.failures import printable

from _sessions import adoption, applications, deployment, heap, imports, modules, update
from _sessions.plan import Plan, Refused


def tell(*texts: str) -> None:
    """The command shows the lines that begin so."""
    for line in "\n".join(texts).splitlines():
        print("-", printable(line))


class Joint(deployment.Deployment):  # type: ignore[misc]
    def __init__(self, application: Any, plan: Plan, last_step: Callable[[], object]) -> None:
        super().__init__(application, application.sources, plan)
        self.note, self.last_step = "", last_step

    def convert(self) -> None:
        super().convert()
        self.last_step()


class Joining:
    """Made before the objects are loaded, to tell their classes from those of earlier copies."""

    def __init__(self, arrived: list[Any], discards: list[str]) -> None:
        """`arrived`: as `values.read` will fill it."""
        self.arrived, self.plan = arrived, Plan(discards, tell)
        self.earlier = weakref.WeakValueDictionary(
            {id(cls): cls for cls in heap.subclasses([object])})

    def commit(self, objects: list[Any], name: Callable[[], object]) -> None:
        """Calls `name`, and prints what else has changed. Or it prints why not, changes nothing,
        and raises SystemExit."""
        try:
            with update.exclusive():
                self.join(list(dict.fromkeys(applications.by_project.values())), objects, name)
        except Refused as refusal:
            tell(str(refusal), *getattr(refusal, "__notes__", ()))
            sys.exit("the objects do not fit the deployed application")
        except MemoryError:
            raise
        except Exception as error:
            tell(*getattr(error, "__notes__", ()))
            sys.exit(f"{type(error).__name__}: {error}")
        for word in sorted(self.plan.unused):
            tell(f"--discard {word} was not needed")

    def join(self, waiting: list[Any], objects: list[Any], name: Callable[[], object]) -> None:
        """Recurses once for each application, so that a failure undoes all."""
        if not waiting:
            name()
            return
        application, *rest = waiting
        programs = [one for one in self.arrived if isinstance(one, modules.Program)
                    and adoption.modules_of(one, application)]
        copies = adoption.find_copies(application, application.sources, self.earlier,
                                      [self.arrived, objects])
        if not copies and not programs:
            return self.join(rest, objects, name)
        if application.deployment is not None:
            sys.exit(f"a crash has interrupted a deployment; first `run` {application.title()}")
        alarms = imports.own_part("alarms")
        joint = Joint(application, self.plan, lambda: self.join(rest, objects, name))
        report = joint.report

        def work() -> None:
            joint.work()
            alarms.schedule(one for one in self.arrived if isinstance(one, alarms.Alarm))
            adoption.Adoption(joint, objects).work(copies, programs)

        application.deployment = joint
        try:
            application.call(joint.run, work)
        finally:
            application.deployment = None
        self.arrived[:] = [one for one in self.arrived if not (
            isinstance(one, applications.Application) and one in programs)]
        for line in (line for lines in report.values() for line in lines):
            tell(f"application {application.title()}: {line}")
