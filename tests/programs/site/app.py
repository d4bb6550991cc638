"""A web page that counts its visitors."""

import logging
import os
import sys

from http_server import Server
from templates import render

logging.basicConfig(filename="visits.log", level=logging.INFO, format="%(levelname)s %(message)s")
app = Server()
visits = 0


@app.route("/")
def index(request):
    global visits
    visits += 1
    logging.info("visit %d", visits)
    return render("index.html", visits=visits, title="Grüße")


@app.route("/log")
def log(request):
    with open("visits.log") as file:
        return file.read()


@app.route("/style.css")
def style(request):
    with open(os.path.join(os.path.dirname(__file__), "style.css"), "rb") as file:
        return file.read()


if __name__ == "__main__":
    port = int(sys.argv[1]) if len(sys.argv) > 1 else 8001
    app.run(port)
