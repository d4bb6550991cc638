"""What translated functions call, as source that each of them has at its beginning.

So they need nothing that stays in the new world, and can go to another process as any function. The
user's names may hide those of `builtins`; a new function leads past them."""

OWN = "_renewed_"  # so begin all names that are not the user's
END = OWN + "end"  # that function; and what an iterator gives that has ended
BUILTINS = END + ".__builtins__"

BEGINNING = f"{END} = lambda: 0"
HELPERS = {
    **{name: f"{OWN}{name} = {BUILTINS}[{name!r}]"
       for name in "BaseException __import__ isinstance iter next slice type".split()},
    "end": "",
    "globals": f"{OWN}globals = {END}.__globals__",
    # A jump out of a `finally`: it ends whatever was under way.
    "Leave": f"{OWN}Leave = {BUILTINS}['type']('Leave', ({BUILTINS}['BaseException'],), {{}})",
    "make_function": f"""
def {OWN}make_function(code, names, defaults, by_keyword, cells):
 function = (lambda: 0).__class__(code, names, None, defaults, cells)
 function.__kwdefaults__ = by_keyword
 return function""",
    "build_class": f"""
def {OWN}build_class(body, name, /, *bases, **keywords):
 from types import new_class
 def fill(names):
  if (cell := body(names)) is not None: names['__classcell__'] = cell
 return new_class(name, bases, keywords, fill)""",
    # The old code does not tell `await` from `yield from`.
    "delegate": f"""
def {OWN}delegate(thing, has={BUILTINS}['hasattr']):
 return thing.__await__() if has(thing.__class__, '__await__') else thing""",
    "import_from": f"""
def {OWN}import_from(module, name, own={BUILTINS}):
 if own['hasattr'](module, name): return own['getattr'](module, name)
 from sys import modules
 if module.__name__ + '.' + name in modules: return modules[module.__name__ + '.' + name]
 raise own['ImportError'](f'cannot import name {{name!r}} from {{module.__name__!r}}')""",
}


def source_of(helpers: set[str]) -> list[str]:
    texts = [BEGINNING, *(HELPERS[name] for name in sorted(helpers))] if helpers else []
    return [line for text in texts for line in text.splitlines() if line]
