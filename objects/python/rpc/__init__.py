"""Calls between processes: docs/object-protocol.md, for Python 3.10 and later."""
