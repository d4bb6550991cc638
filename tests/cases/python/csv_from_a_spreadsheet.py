# Meter readings that a spreadsheet saved: mark at the start, semicolons, decimal commas, CRLF.
import csv
import io
import os

raw = ("\ufeffmeter;reading;note\r\n"
       'main;1.234,5;"old; replaced"\r\n'
       "\r\n"
       'garden;17,25;"says ""hot"""\r\n'
       "shed;3\r\n"
       "attic;4;a;b\r\n").encode("utf-8")
with open("readings.csv", "wb") as file:
    file.write(raw)

with open("readings.csv", newline="", encoding="utf-8-sig") as file:
    for row in csv.DictReader(file, delimiter=";", restkey="more", restval="?"):
        number = float(row["reading"].replace(".", "").replace(",", "."))
        print(row["meter"], "%.2f" % number, repr(row["note"]), row.get("more"))

with open("readings.csv", newline="", encoding="utf-8") as file:
    print(csv.DictReader(file, delimiter=";").fieldnames)

rows = [{"time": "2024-03-01T00:00:00", "kwh": 1.5, "ok": True}, {"time": "b\nc", "kwh": None}]
out = io.StringIO()
writer = csv.DictWriter(out, fieldnames=["time", "kwh", "ok"], restval="-",
                        quoting=csv.QUOTE_NONNUMERIC)
writer.writeheader()
writer.writerows(rows)
print(repr(out.getvalue()))
try:
    csv.DictWriter(out, ["time"]).writerow({"time": 1, "other": 2})
except ValueError as error:
    print("ValueError", error)
out = io.StringIO()
csv.writer(out, delimiter="\t", lineterminator="\n").writerows(
    [["a\tb", 1, 2.0, ""], [""], [None], []])
print(repr(out.getvalue()))
dialect = csv.Sniffer().sniff("a;b;c\n1;2;3\n4;5;6\n")
print(dialect.delimiter)
os.remove("readings.csv")
