# Loggers and readers that share a file: positions after each way of opening and writing.
import os


def content():
    with open("log.bin", "rb") as file:
        return file.read()


def reset(data=b"01234"):
    with open("log.bin", "wb") as file:
        file.write(data)


reset()
with open("log.bin", "ab") as file:
    print("ab", file.tell(), file.write(b"56"), file.tell())
print(content())
reset()
with open("log.bin", "a+b") as file:
    print("a+b", file.tell(), file.read())
    file.seek(1)
    print(file.read(2), file.write(b"X"))
print(content())
reset()
with open("log.bin", "r+b") as file:
    print(file.seek(3), file.write(b"abcd"), file.tell(), file.seek(-2, 2), file.read(),
          file.seek(1), file.truncate(), file.tell())
print(content())
reset()
with open("log.bin", "r+b") as file:
    print(file.seek(8), file.write(b"!"), file.seek(0), file.read())
reset()
with open("log.bin", "w+b") as file:
    print(file.read(), file.write(b"new"), file.seek(0), file.read(1))
print(content())
reset()
one, two = open("log.bin", "ab", buffering=0), open("log.bin", "ab", buffering=0)
for number in range(3):
    one.write(b"a")
    two.write(b"b")
one.close()
two.close()
print(content())
reset(b"one\r\ntwo\rthree\n\nlast")
for newline in (None, "", "\n", "\r\n"):
    with open("log.bin", newline=newline) as file:
        print(repr(newline), file.readlines())
with open("log.bin", "rb") as file:
    print(file.readline(), file.readline(2), file.readlines(), file.read())
with open("log.bin", "w", newline="\r\n") as file:
    print(file.write("a\nb\n"))
print(content())
try:
    open("log.bin", "x")
except FileExistsError:
    print("FileExistsError")
for mode in ("rw", "", "b", "rt+", "q", "wb+"):
    try:
        open("log.bin", mode).close()
        print(mode, "opened")
    except ValueError:
        print(mode, "ValueError")
reader = open("log.bin", "r")
try:
    reader.write("x")
except OSError:  # io.UnsupportedOperation
    print("OSError")
reader.close()
writer = open("log.bin", "w")
try:
    writer.read()
except OSError:
    print("OSError")
print(writer.closed, writer.name, writer.mode, writer.writable(), writer.readable(),
      writer.seekable())
writer.writelines(["x\n", "y\n"])
os.remove("log.bin")
writer.write("z")
writer.close()
print(writer.closed, os.path.exists("log.bin"))
