"""`eidolon run` deploys this directory, and then runs this file. It creates the hotel once."""
import eidolon
from eidolon import root
from hotel import Hotel
from rooms import Room

if "hotel" not in root:
    root.hotel = Hotel({number: Room(euros=80) for number in range(1, 11)})
eidolon.listen(8080)
