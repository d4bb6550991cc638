# A small binary protocol: records with characters, flags, padding, Pascal strings.
import struct

print(struct.calcsize("<HBB5c"), struct.calcsize("@BHI"), struct.calcsize("=BHI"),
      struct.calcsize("bq"))
frame = struct.pack("<HBB3c", 1, 2, 3, b"A", b"B", b"C")
print(frame, struct.unpack("<HBB3c", frame))
print(struct.pack("0s", b"abc"), struct.pack("5s", b"abc"), struct.pack("2s", b"abc"))
print(struct.pack(">B3xH", 1, 2), struct.unpack(">B3xH", b"\1\0\0\0\0\2"))
print(struct.pack("?", []), struct.unpack("??", b"\0\7"))
print([hex(x) for x in struct.unpack("<2I", struct.pack("<2I", 0xDEADBEEF, 1))])
record = struct.Struct("!hf")
data = record.pack(-3, 0.5) + record.pack(9, -2.25)
print(record.size, list(record.iter_unpack(data)), record.unpack_from(data, 6))
buffer = bytearray(8)
struct.pack_into(">hH", buffer, 2, -2, 65535)
print(buffer)
print(struct.pack("<e", 1.5), struct.unpack("<e", b"\0\x3e"))
for form, values in (("B", (256,)), ("b", (-129,)), ("H", (-1,)), (">i", (2**31,)), ("Q", (-1,)),
                     ("<H", ("1",)), ("<H", (1.5,)), ("c", (b"ab",)), ("<2H", (1,)), ("<H", (1, 2)),
                     ("z", (1,)), ("s", ("text",))):
    try:
        print(form, values, struct.pack(form, *values))
    except struct.error:
        print(form, values, "struct.error")
for form, data in (("<I", b"123"), ("<H", b"123"), ("<HH", b"")):
    try:
        print(struct.unpack(form, data))
    except struct.error:
        print(form, data, "struct.error")
