# A log that one part writes as text and another as bytes, also amid a letter.
import os

with open("both.log", "w") as file:
    file.write("größe\n")
with open("both.log", "ab") as file:
    file.write(b"\xff\x00\n")
print(open("both.log", "rb").read())
with open("both.log", "a") as file:
    file.write("é\n")
print(open("both.log", "rb").read())
with open("both.log", "r+b") as file:
    file.seek(3)
    file.write(b"X")
print(open("both.log", "rb").read(), os.path.getsize("both.log"))
try:
    open("both.log").read()
except UnicodeDecodeError:
    print("UnicodeDecodeError")
print(ascii(open("both.log", errors="replace").read()))
print(ascii(open("both.log", encoding="latin-1").read()))
with open("both.log", "wb") as file:
    file.write("€uro".encode()[:2])
    file.write("€uro".encode()[2:])
print(open("both.log").read())
with open("both.log", "w", encoding="ascii", errors="replace") as file:
    file.write("né\n")
print(open("both.log", "rb").read())
try:
    with open("both.log", "w", encoding="ascii") as file:
        file.write("né\n")
except UnicodeEncodeError:
    print("UnicodeEncodeError")
os.remove("both.log")
