# A gate's states and commands, told apart by match.
from dataclasses import dataclass


@dataclass
class Move:
    to: int
    speed: int = 1


def told(message):
    match message:
        case {"command": "open", "to": int(to)} if to <= 100:
            return f"open to {to}"
        case {"command": ("close" | "stop") as command}:
            return command
        case ["set", name, *values]:
            return name, values
        case Move(to=0):
            return "home"
        case Move(to, speed=speed):
            return "move", to, speed
        case 404 | 500:
            return "error"
        case str():
            return "text"
        case None:
            return "none"
        case _:
            return "?"


for message in ({"command": "open", "to": 5, "x": 1}, {"command": "open", "to": 500},
                {"command": "stop"},
                ["set", "a", 1, 2], Move(0), Move(7, 2), 500, "x", None, 1.5):
    print(told(message))
match = "a name still"
print(match)
