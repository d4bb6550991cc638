"""What makes CPython the language of a world's sessions. README.md has the parts."""

import sys

# As in any `python3`, no module of a user's takes the place of these.
STARTED_WITH = set(sys.modules) - {"__main__", __name__}
