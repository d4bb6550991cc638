"""For `make test-long`: many kills during keep and rewind."""

from test_past import WholeWorld  # noqa: F401
