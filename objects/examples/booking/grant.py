"""Prints a new bearer token, with which a client can only reserve and confirm."""
import eidolon

print(eidolon.token(eidolon.grant(eidolon.root.hotel, ["reserve", "confirm"])))
