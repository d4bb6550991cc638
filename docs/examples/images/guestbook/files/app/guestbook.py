"""A guestbook. PostgreSQL stores the entries, and Redis issues their numbers."""

import html
import os
from contextlib import closing
from typing import Any
from urllib.parse import parse_qs
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg2  # type: ignore[import]
import redis  # type: ignore[import]

FORM_BYTES_MAX = 4096
PAGE = """<!doctype html>
<title>Guestbook</title>
<h1>Guestbook</h1>
<form method="post"><input name="text" aria-label="Entry" required> <button>Sign</button></form>
<p>Signatures: <span id="count">{count}</span></p>
<ol>{entries}</ol>
"""

counters = redis.Redis.from_url(os.environ["REDIS_URL"])


def query(statement: str, *values: object) -> Any:
    """Runs one transaction. PGHOST, PGUSER and PGPASSWORD name the database."""
    with closing(psycopg2.connect("")) as database, database, database.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else None


def application(request: WSGIEnvironment, respond: StartResponse) -> list[bytes]:
    if request["PATH_INFO"] != "/":
        respond("404 Not Found", [])
        return []
    if request["REQUEST_METHOD"] == "POST":
        form = request["wsgi.input"].read(FORM_BYTES_MAX + 1)
        text = parse_qs(form.decode(errors="replace")).get("text", [""])[0]
        if not text or "\0" in text or len(form) > FORM_BYTES_MAX:
            respond("400 Bad Request", [("Content-Type", "text/plain")])
            return [b"An entry must be a short text.\n"]
        query("INSERT INTO entries VALUES (%s, %s)", counters.incr("signatures"), text)
        respond("303 See Other", [("Location", "/")])
        return []
    entries = "".join(f'<li value="{number}">{html.escape(text)}</li>'
                      for number, text in query("SELECT * FROM entries ORDER BY number"))
    respond("200 OK", [("Content-Type", "text/html; charset=utf-8")])
    return [PAGE.format(count=int(counters.get("signatures") or 0), entries=entries).encode()]


query("CREATE TABLE IF NOT EXISTS entries (number bigint PRIMARY KEY, text text NOT NULL)")
