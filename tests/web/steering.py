"""The module `control` for stand_in.py. Its images are served to nobody: no port is opened."""

import _thread
import sys
import traceback
import types


def modbus_server(port=502, **_):
    from world_modules.control.image import Image, images

    name = f"port {port}"
    for image in images:
        if image.name == name:
            return image
    images.append(Image(name))
    return images[-1]


class Control(types.ModuleType):
    """Loads the module for the session that asks first."""

    def __getattr__(self, name):
        from world_modules import control

        control.modbus_server = modbus_server
        return getattr(control, name)


def world_calls():
    """The module `_control`: calls end by themselves here, and nobody takes the world over."""
    module = types.ModuleType("_control")
    module.call = lambda function, argument, ms, due_ms: function(argument)
    module.was_early = lambda: True
    module.hurry = module.name = lambda *_: None
    module.resumed = module.epoch = lambda: 1
    module.has_left = lambda epoch: True
    module.thread_number = _thread.get_ident
    module.start_thread = lambda *arguments: _thread.start_new_thread(*arguments)
    module.Poll = module.Bell = None  # for ports, which are not opened here
    return module


def install():
    sys.modules["_control"] = world_calls()
    sys.modules["_sessions.programs"] = types.SimpleNamespace(
        words_of=lambda error: "".join(traceback.format_exception(error)))
    sys.modules["control"] = Control("control")


def loaded():
    """(session, module) of the one that has loaded it, in a list."""
    control = sys.modules.get("world_modules.control")
    return [(control.notices.SESSION, control)] if hasattr(control, "status") else []


def runs():
    return any(task._run is not None for _, control in loaded() for task in control.tasks.tasks)


def stop():
    """Its threads end; a test calls this last."""
    for _, control in loaded():
        control.panel.stop()
