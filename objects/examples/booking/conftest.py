"""Each test gets an empty `root`, no alarms, and the fixture `clock`."""
pytest_plugins = ["eidolon.testing"]
