"""A Flask application before the hotel. It keeps no state: each view calls the object."""
from typing import Any

import eidolon
import flask

app = flask.Flask(__name__)


@app.post("/reservations")
def reserve() -> tuple[dict[str, Any], int]:
    try:
        reservation = eidolon.root.hotel.reserve(flask.request.get_json())
    except (TypeError, ValueError) as error:
        return {"error": str(error)}, 400
    return {"number": reservation.number, "price": reservation.price}, 201
