def is_small(value):
    """Translated."""
    return value < 5
