"""What `eidolon run` does before it runs a file of an application: it deploys, or refuses."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from types import CodeType
from typing import Any

from _sessions import applications, deployment, heap, imports, modules, update
from _sessions.applications import Application, by_project, say
from _sessions.plan import Plan, Refused
from _sessions.statements import File


def leave(plan: Plan, application: Application, wanted: set[tuple[str, str]] | None, why: str,
          keep: str) -> None:
    """Its objects get no new code. `wanted`: the modules and names of the classes that count."""
    found = [cls for name, module in application.loaded().items()
             for cls in modules.classes_in(vars(module), name)
             if wanted is None or (name, cls.__qualname__) in wanted]
    objects = heap.without_garbage(lambda: heap.instances(found), [imports.shared])
    if kinds := {type(one).__qualname__ for one in objects}:
        plan.lose(application.title(), f"has objects of {', '.join(sorted(kinds))}, which would "
                  f"keep their old code, because {why}", keep, "to leave them as they are")


def choose(application: Application, project: str, sources: dict[str, Any], text: bytes,
           plan: Plan) -> Application | None:
    """The one to which a file with this text deploys."""
    name = applications.name_in(sources, text)
    if not application.is_meant(sources, text):
        why = f'the source now names the application "{name}"' if name else (
            "the source no longer uses eidolon.application or eidolon.update")
        leave(plan, application, None, why,
              f'To deploy to them, write eidolon.application("{application.title()}")')
        plan.check()
        del by_project[project]
        if (successor := applications.find(project, text)) is None:
            say(f"{project} no longer uses eidolon.application or eidolon.update, so nothing was "
                "deployed: existing objects keep their code")
            return None
        return successor
    if application.is_unused():
        for other in set(by_project.values()) - {application}:
            if not (name and other.name):
                leave(plan, other, applications.class_names(sources),
                      "this directory is another project",
                      f'To deploy to them, write eidolon.application("{other.title()}")')
        plan.check()
    return application


def deploy(application: Application, path: str, text: bytes, discards: Iterable[str],
           verb: str) -> Application | None:
    """Reports what it has done. Exits if it is refused."""
    plan, project = Plan(discards, say), modules.project_of_script(path)
    try:
        sources = application.read(project, path, text)
        if (chosen := choose(application, project, sources, text, plan)) is None:
            return None
        if chosen is not application:
            sources = chosen.read(project, path, text)
        is_first = chosen.is_unused()
        titles = {name: file.removeprefix(os.path.dirname(path) + "/")
                  for name, (file, _) in sources.items()}
        chosen.is_run = True
        chosen.follow_session()
        report = chosen.deploy(sources, plan, text)
    except Refused as refusal:
        sys.exit("\n".join([str(refusal), *getattr(refusal, "__notes__", [deployment.FAILURE])]))
    chosen.project, chosen.name = project, applications.name_in(sources, text) or chosen.name
    for name, changes in report.items():
        say(f"{verb} {titles.get(name, name)}{': ' * bool(changes)}{', '.join(changes)}")
    if not report and (not is_first or update.is_trial):
        say(f"nothing to deploy: {'no' if is_first else 'the application has this'} code"
            f"{' of this application has run yet' * is_first}")
    if plan.discarded:
        say(f"{'would discard' if update.is_trial else 'discarded'} {', '.join(plan.discarded)}")
    if plan.unused:
        say(f"warning: nothing needed --discard {', '.join(sorted(plan.unused))}")
    return chosen


def prepare(application: Application, path: str, text: bytes, names: dict[str, Any],
            discards: Iterable[str]) -> CodeType | None:
    """Before the calling session runs a file. Returns the code to run in its place."""
    if (chosen := deploy(application, path, text, discards, "deployed")) is None:
        return None
    setattr(modules.current, "application", chosen)
    applications.lend(chosen.modules, sys.modules, lambda top, module: True)
    if not applications.has_classes(text):
        return None
    chosen.share(name := applications.name_of_script(path))
    names.update(item for item in vars(sys.modules[name]).items() if item[0][:2] != "__")
    file = File(path, text)
    rest = [node for node in file.nodes if applications.tests_name(node)]
    if name in chosen.scripts:
        rest = applications.split_script(file, chosen.classes_of(name))[1]
    if split := applications.split_variables(file, rest):
        say(f"{os.path.basename(path)}: the code after its classes has its own copy of "
            f"{', '.join(sorted(split))}; use an attribute of a class or of a module instead")
    return file.compile(rest)  # type: ignore[no-any-return]


def rehearse(path: str, *arguments: str, discard: Iterable[str] = ()) -> None:
    """`run --dry-run`. It does deploy, so the command calls it only in a temporary copy."""
    update.is_trial = True
    path, text, _ = __import__("_sessions.programs").programs.enter_file(path, arguments)
    if application := modules.application_of_script(path, text):
        deploy(application, path, text, discard, "would deploy")
    else:
        say("nothing to deploy: the source uses neither eidolon.application nor eidolon.update")
