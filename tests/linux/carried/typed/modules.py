"""Functions of files. One file is changed after it was imported."""
import asyncio

import tool
from edited import is_small

root.lib["edited.py"] = root.lib["edited.py"].replace("<", ">")  # noqa: F821
tool.plain(1)
heir = tool.Heir()
both, one = tool.pair(1, 2)
functions = [tool.plain, tool.with_constant, both, one, tool.soon, tool.Base.show, tool.Heir.show,
             is_small]


def check():
    print(tool.plain(2), tool.count, tool.with_constant(), both(), one(), heir.show(), is_small(1))
    print(asyncio.run(tool.soon()), __import__("tool") is tool, tool.plain.__module__)
