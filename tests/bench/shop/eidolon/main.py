"""main.py PORT COUNTERS SHOWS: serves the objects, and prints a token for each kind."""

import sys

import eidolon
from eidolon import root
from shop import Counter, Counters, Show, Shows

port, counters, shows = map(int, sys.argv[1:])
root.counters = Counters((f"k{key}", Counter()) for key in range(counters))
root.shows = Shows((f"k{key}", Show()) for key in range(shows))
eidolon.listen(port)
print(eidolon.token(eidolon.grant(root.counters, ["add"])),
      eidolon.token(eidolon.grant(root.shows, ["book"])))
