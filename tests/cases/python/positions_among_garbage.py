# Lines of a GPS receiver, of which the first are garbled: the good ones count, and go into a track.
import functools
import io
import operator
import re
from datetime import datetime, timezone

stream = io.BytesIO(
    b"f\x06\x16&\xe6\xff$GP\r\n"
    b"$GPRMC,114130.00,A,4807.0380,N,01131.0000,E,022.4,084.4,230394,003.1,W*"
    b"XX\r\n"
    + b"".join(
        b"$%s*%02X\r\n" % (body, functools.reduce(operator.xor, body))
        for body in (b"GPRMC,114131.50,A,4807.0380,N,01131.0000,W,022.4,084.4,290224,003.1,W",
                     b"GPGGA,114132,,,,,0,00,,,M,,M,,",
                     b"GPRMC,235959.999,A,0000.6000,S,17959.9999,E,0.0,,311299,,")))
sentence = re.compile(r"\$(?P<body>(?P<kind>[A-Z]{5}),[^*]*)\*(?P<sum>[0-9A-F]{2})$")


def degrees(value, side):
    whole, minutes = divmod(float(value), 100)
    return (whole + minutes / 60) * (-1 if side in "SW" else 1)


for number, raw in enumerate(stream, 1):
    try:
        line = raw.decode("ascii").rstrip()
    except UnicodeDecodeError:
        print(number, "not text")
        continue
    match = sentence.match(line)
    if not match:
        print(number, "no sentence")
        continue
    if functools.reduce(operator.xor, match["body"].encode()) != int(match["sum"], 16):
        print(number, "checksum")
        continue
    kind, clock, state, lat, ns, lon, ew, *rest = match["body"].split(",")
    if kind != "GPRMC":
        print(number, kind, [part or None for part in rest])
        continue
    at = datetime.strptime(rest[2] + clock, "%d%m%y%H%M%S.%f").replace(tzinfo=timezone.utc)
    print(number, at.isoformat(), int(at.timestamp()),
          f"{degrees(lat, ns):.5f} {degrees(lon, ew):+011.5f}")
