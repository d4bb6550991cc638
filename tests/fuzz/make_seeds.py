#!/usr/bin/env python3
"""Writes the seeds: small inputs that get each target past its first checks. Run in tests/fuzz; the results are in the repository."""
import base64
import os
import re
import struct


def seed(target, name, *parts):
    os.makedirs(f"seeds/{target}", exist_ok=True)
    with open(f"seeds/{target}/{name}", "wb") as out:
        out.write(b"".join(bytes(part) if not isinstance(part, bytes) else part for part in parts))


def boot_config(node, count, mib, heartbeat, election):
    return struct.pack("<QII16sIIQII", 0, 1, 368, b"cluster", node, count, mib << 20, heartbeat, election) + bytes(312)


seed("roster", "answer-and-assembly", [2, 0, 1, 16, 1, 0, 3, 0, 8, 1, 3, 8, 8, 64, 4, 0, 48])
seed("management", "roster", [63],
     b"roster put 8190 AAA=\nroster get 0\nroster submit 1 2\nroster suspend-spare 9\n")
seed("bundle", "with_world", [20],
     b"eidolon-node 1\nnode 2\npart cluster 1\npart boot.conf 520\npart first-disk 8\n"
     b"part first-world 4104\npart kernel.elf 1\nchecksum " + b"0" * 32 + b"\n\nc",
     boot_config(2, 3, 256, 50, 500).ljust(528, b"\0"), struct.pack("<Q4096x", 300), b"k")
seed("boot_config", "good", [3], boot_config(2, 3, 256, 50, 500))
seed("boot_config", "with_keys", [7], boot_config(2, 3, 256, 50, 500), struct.pack("<QII", 0, 1, 88), b"k" * 64, bytes(8))
seed("boot_config", "unsealed", [0], boot_config(2, 3, 256, 50, 500))

# version, abi_version, world_number, life; memory, epoch, clock, wall clock; waiting, host; wait deadline, resumed, epoch; segments, stop code
record = struct.pack("<4I4Q2I3Q2I", 1, 1, 1, 1, 16 << 20, 1, 5, 6, 0, 1, 0, 0, 0, 2, 0)
record += struct.pack("<8I", 0, 16, 2, 0, 512, 100, 3, 0)
seed("world_record", "two_segments", [3], record)
seed("world_record", "overlap", [3], record.replace(struct.pack("<2I", 512, 100), struct.pack("<2I", 15, 100)))
seed("repository", "one_page", [8] * 5)
seed("backup", "one_page", [7], struct.pack("<II", 1, 368), bytes(188), struct.pack("<I", 1), bytes(168 + 1536), struct.pack("<QII", 5, 0, 0))

# Steps of fuzz_owner.c: kind, client, value.
seed("owner", "transfer", [0, 0, 0, 0, 1, 0, 253, 255, 7, 0, 1, 0, 4, 0, 0, 0], [1, 0, 1, 0] * 3, [6, 0, 255, 255, 4, 0, 9, 0])
seed("owner", "messages", [0, 0, 1, 0, 1, 0, 2, 0], ([2, 0, 0, 32] + [0] * 16) * 8, [2, 0, 14, 0], bytes(8), b"status..")
seed("owner", "crowd", *[[0, 128 + n, n, 0] for n in range(9)], [3, 1, 9, 0], bytes(9), [9, 0, 0, 0, 8, 0, 0, 99])

# A root, a way down through two tables, a page: [table, number, entry]; then touched, frozen, touched again.
way = [0, 0, 1, 1, 0, 2, 2, 0, 3 | 128, 3, 0, 40 | 128]
seed("programs", "one_page", [4], way, [7 | 8, 0, 0, 1, 7 | 8, 0, 0, 2, 6, 0, 0])
# Fill a slot, lend it, fault on core 1, freeze, fault again, recall.
seed("programs", "lent", [4], way, [65, 60, 8, 1, 0, 0, 0], [97, 0, 60], [145, 0, 6, 0, 0], [1],
     [145, 2, 6, 0, 0], [97, 1, 60])
seed("programs", "circle", [2, 0, 0, 0, 0, 1, 128], [6, 0, 0, 7 | 8, 0, 0, 4, 1, 6, 0, 0])

front = struct.pack("<3Q", 0x0101, 0x0102, 5)
entry = struct.pack("<QII", 5, 2, 0) + bytes(80)
command = struct.pack("<QII", 5, 1, 16) + struct.pack("<IIQIIII", 1, 1, 3, 0, 1, 16, 0) + bytes(48)
seed("message", "append", [1, 16, 0, 0], front, struct.pack("<3QII", 7, 5, 6, 2, 0), entry, command)
seed("message", "append_result", [2, 0, 0, 0], front, struct.pack("<2Q2HI", 0, 7, 0, 0, 0))
seed("message", "vote", [3, 0, 0, 0], front, struct.pack("<2Q8B", 7, 5, 0, 1, *[0] * 6))
seed("message", "vote_result", [4, 0, 0, 0], front, struct.pack("<2B3H", 1, 1, 0, 0, 0))
seed("message", "timeout_now", [5, 0, 0, 0], front, struct.pack("<2Q", 7, 5))
seed("message", "removed", [6, 0, 0, 0], front)
seed("message", "members", [0, 0, 0, 0], struct.pack("<II", 2, 0), struct.pack("<QIIQII", 0x0101, 1, 0, 0x0102, 0, 0))


def item(page, kind, body=b"", runs=()):
    packed = b"".join(struct.pack("<I", offset | (count - 1) << 12)[:3] for offset, count in runs)
    return struct.pack("<IH", page, kind << 14 | len(runs)) + packed + body


items = item(3, 0, b"x" * 9, [(8, 4), (100, 5)]) + item(9, 2) + item(18, 0, b"z", [(4095, 1)])
seed("delta", "runs_and_zero", [3], struct.pack("<H", len(items)), items, record)
raw = item(5, 1, bytes(range(256)) * 16)
seed("delta", "raw", [3], struct.pack("<H", len(raw)), raw, record)
seed("delta", "encoded_record", [1], struct.pack("<H", 0), struct.pack("<H", 1), struct.pack("<I", 0 | 15 << 12)[:3], record[:16])

def tag(kind, *parts):
    """One of Multiboot2's, padded."""
    content = b"".join(parts)
    return struct.pack("<II", kind, 8 + len(content)) + content + bytes(-len(content) % 8)


memory = struct.pack("<II", 24, 0) + struct.pack("<QQII", 0x100000, 0x700000, 1, 0) + struct.pack("<QQII", 0x900000, 1 << 28, 1, 0)
display = tag(8, struct.pack("<QIIIBBH", 0xc0000000, 4096, 1024, 768, 32, 1, 0))
seed("multiboot", "whole", bytes(8), tag(3, struct.pack("<III", 0x5000, 0x51c8, 0)), tag(6, memory), display, tag(15, b"RSD PTR " + bytes(28)), tag(0))
seed("multiboot", "cut", bytes(8), tag(6, memory)[:40])
# The FACP's length; the bytes behind the name _S5_.
seed("acpi", "whole", [1])
seed("acpi", "short", [1], struct.pack("<HB", 256 + 4, 60), struct.pack("<HB", 256 + 5, 0))
seed("acpi", "other_constant", [1], struct.pack("<HB", 576 + 36 + 3 + 8, 0x0b), struct.pack("<HB", 576 + 36 + 3 + 6, 0xff))

seed("gpt", "primary", [0])
seed("gpt", "backup", [2])
seed("gpt", "overlap", [1], struct.pack("<HB", 6 * 128 + 33, 1))

seed("selfcheck", "write", b"check write 7 300")
seed("selfcheck", "line", b"line fail|disk|worn|replace it|")

seed("vote", "two_slots", [2, 0, 4, 7, 2, 3, 2, 0, 5, 8, 2, 3], [9, 1, 2])
seed("vote", "foreign_and_good", [2, 1, 9, 7, 2, 3, 3, 0x20, 5, 8, 2, 3, 9, 1, 1, 7, 2, 2], [9, 1, 2])


def batch(block, flags, sequence, before, *records):
    return bytes([block, flags | len(records), sequence, before]) + b"".join(records) + b"\0"


barrier, body, members = b"\1", b"\0\5\x20", b"\2\1\x41"
seed("log", "three_batches", [1, 0, 3], batch(0, 0x40, 1, 1, body), batch(1, 0x40, 2, 2, body, barrier), batch(2, 0x40, 3, 4, body))
seed("log", "truncation", [1, 0, 3], batch(0, 0x40, 1, 1, body, body), batch(1, 0x80, 2, 2, barrier), batch(2, 0x80, 3, 3))
seed("log", "torn", [0, 0, 2], batch(0, 0x40, 1, 0, members), batch(1, 0x40, 2, 1, body)[:-1], [0x80, 50, 0])

for number, text in enumerate(["status", "metrics", "ping some words", "move 2", "move", "move 99999999999999999999", "reset", "x" * 300, "a\tb", ""]):
    seed("management", f"line_{number}", [7], text.encode() + b"\n")
seed("management", "moments", [63], b"moments\nmoments every 100\nmoments keep 1 a\nrewind 2 1\nmoments drop 1\n")
seed("management", "several", [63], b"ping a\nstatus\n\nmove 1\nping b\n")

for side in (0, 1):
    seed("channel", f"mended_{side}", [2 | side, 20], bytes([7]) * 240)
    seed("channel", f"raw_{side}", [side, 255], b"EIDC" + bytes(100))

hello = [0, 0, 0]
seed("peers", "messages", hello, [4, 0, 5, 7, 1, 2, 3, 4, 9], [4, 2, 3, 1, 1, 1, 2, 0], [5, 0x10, 2, 9, 9, 1])
seed("peers", "altered", hello, [4, 0, 5, 7, 1, 2, 3, 4, 9], [4, 8, 2, 9, 9, 1, 0, 1])
seed("peers", "again", hello, [4, 0, 2, 7, 1, 9, 1], hello, [4, 4, 2, 255, 1, 1], [2 | 31 << 3])
seed("peers", "refused", [3, 1, 0], [4, 0, 1, 7, 1])

manifest = [5, 0, 1, 9, 4]
outlines = [0x1f, 0x19, 0, 0, 0, 0, 0]
seed("catchup", "install", [0], [0], manifest, outlines, [0, 0, 0], [0x19, 0, 0, 0], [0x1f] * 6)
seed("catchup", "wrong_page", [0], [0], manifest, outlines, [1, 9, 9, 9, 9, 9, 0, 0])
seed("catchup", "lost_page", [0], [0], manifest, outlines, [2, 5, 0, 1, 0, 0], [0x1f] * 6)
seed("catchup", "serve", [3], [3, 0, 0, 3, 0, 5, 10], [3, 0, 1, 2, 1, 1], [0x34])

seed("store", "two_pages", [2], [5, 1], [1, 0, 2, 3, 5, 0, 4, 9, 6, 0, 7, 10], [8, 1, 0, 9])
seed("store", "empty", [2], [0, 1])
seed("store", "two_superblocks", [3], [1, 1, 1, 0, 9], [1, 2, 1, 0, 10])

moment = [0, 4, 0x12, 0, 1, 1]
seed("catchup", "moment", [0], moment, [0x18, 2, 0x21, 1, 200, 2, 0, 0, 0], outlines, [0, 0, 0], [0x1f] * 4, moment, outlines, [0, 0, 0], [0x1f] * 3)
seed("table", "goes_back", [6])
seed("table", "other_page", [7], [1, 0, 0, 9])
seed("table", "part", [0x14], [0], [1, 128, 0, 2])

seed("group", "follower", [3], [1, 1, 1, 0, 0], [2, 1, 1, 0, 0], [0x80, 0, 2, 1, 1, 1, 0], [0x85, 0, 3, 3, 3, 3, 1, 2, 3, 0])
seed("group", "votes", [3], [1, 1, 1, 0, 0], [2, 1, 1, 0, 0], [0, 0, 2, 1, 1, 1, 0], [5, 2, 4, 3, 3, 1, 0, 0], [0xf9])
seed("group", "alone", [11], [1, 1, 1, 0, 0], [2, 1, 1, 0, 0], [0xf9], [0x42], [0x42], [0xf9])
seed("group", "with_log", [33], [2, 2, 1, 0, 0], [2], batch(0, 0x40, 1, 1, body), batch(1, 0x40, 2, 2, barrier))

seed("world", "output", [0], [2, 3, 0, 0, 0, 4], [0x11, 0], [2, 131, 14, 0], [0x11])
seed("world", "calls", [0], [4, 4, 1, 6, 20], [4, 6, 0x11, 6, 0, 5], [4, 1, 0, 255] + [255] * 8 + [1, 0, 0], [4, 8, 0])
seed("world", "takeover", [0], [11, 0, 1, 9, 5], [2, 2, 0, 0, 0], [8], [2, 1, 0, 0], [0], [8], [0x31])
seed("world", "rings", [0], [3, 1, 200], [0x11], [3, 2, 200], [6, 8], [3, 4, 255])
seed("world", "full", [255], [10], [11, 0, 1, 200, 1], [11, 0, 2, 200, 1], [0x71], [0xfa], [0xf0])

program = 64 + 56  # the second program header
seed("world_elf", "whole", [0])
seed("world_elf", "huge", [1, program + 40, 8, 255], struct.pack("<Q", 1 << 62))
seed("world_elf", "at_the_end", [1, program + 16, 8, 255], struct.pack("<Q", 0x10000000 + (16 << 20) - 4096), [0, 0])
seed("world_elf", "cut", [0], struct.pack("<H", 5000))

seed("node", "whole", [0] * 8)
seed("node", "changed", [0, 1, 0, 4, 9, 0], [0])
seed("node", "made", [0, 2, 7, 0, 1, 40], bytes(40), [0xf0])
seed("node", "messages", [3, 0x20], bytes(16), [1], [3, 0x12], bytes(8), [0], [3, 1], [1])


def signatures():
    """Those of tests/unit/make_signatures.py."""
    names = ["ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "rsa-sha2-256", "rsa-sha2-512",
             "sk-ssh-ed25519@openssh.com", "sk-ecdsa-sha2-nistp256@openssh.com"]
    with open("../unit/support/ssh_signatures.h", encoding="ascii") as file:
        good = file.read().split("signatures_good[] = {")[1].split("};")[0]
    for entry in good.split("},"):
        parts = [base64.b64decode("".join(re.findall('"(.*)"', part))) for part in entry.split(",\n")[1:]]
        if parts and len(parts[0]) < 1000:
            name = parts[2][4:4 + parts[2][3]].decode()
            seed("signature", name.split("@")[0], [names.index(name)], struct.pack("<HH", len(parts[0]), len(parts[2])), parts[0], parts[2], parts[1])


signatures()
seed("signature", "line", [0] * 5, b'command="say \\"hi\\"" ssh-ed25519 AAAA anna')


def text(value):
    return struct.pack(">I", len(value)) + value


def said(*parts):
    """A message for `ssh`, behind its length."""
    message = b"".join(bytes([part]) if isinstance(part, int) else part for part in parts)
    return bytes([len(message) - 1]) + message


def number(value):
    return struct.pack(">I", value)


WRITE, TAKE, CLOSE, END, REFUSE, ACCEPT, SENT, WORN, RENEW = range(0xf0, 0xf9)


def mark(kind, channel=0, size=0):
    return struct.pack("<BBH", kind, channel, size)


names = [b"curve25519-sha256,ext-info-c", b"ssh-ed25519", *[b"chacha20-poly1305@openssh.com"] * 2, *[b"none"] * 4, b"", b""]
proposal = bytes([20]) + bytes(16) + b"".join(map(text, names)) + bytes(5)
padding = 12 - (len(proposal) + 1) % 8
raw = b"SSH-2.0-x\r\n" + struct.pack(">IB", 1 + len(proposal) + padding, padding) + proposal + bytes(padding)
seed("ssh", "proposal", [0], b"".join(bytes([len(raw[at:at + 200])]) + raw[at:at + 200] for at in range(0, len(raw), 200)))
key = text(b"ssh-ed25519") + text(bytes(32))
login = text(b"work") + text(b"ssh-connection")
seed("ssh", "login", [1], said(5, text(b"ssh-userauth")), said(50, login, text(b"none")),
     said(50, login, text(b"publickey"), 0, text(b"ssh-ed25519"), text(key)),
     said(50, login, text(b"publickey"), 1, text(b"ssh-ed25519"), text(key), text(text(b"ssh-ed25519") + text(bytes(64)))),
     said(50, login, text(b"keyboard-interactive"), text(b""), text(b"")))
session = said(90, text(b"session"), number(7), number(100000), number(32768))


def asked(kind, *parts, channel=0):
    return said(98, number(channel), text(kind), 1, *parts)


seed("ssh", "shell", [2], session, asked(b"pty-req", text(b"xterm"), number(80), number(24), number(0), number(0), text(b"")),
     asked(b"shell"), said(94, number(0), text(b"6 * 7\r")), mark(WRITE, 0, 5000), mark(TAKE, 0, 4), mark(SENT), mark(WORN), mark(WRITE, 0, 9),
     asked(b"window-change", number(90), number(20), number(0), number(0)), mark(RENEW), said(93, number(0), number(100)), mark(WRITE, 0, 30000),
     said(96, number(0)), mark(CLOSE, 0, 3), said(97, number(0)), mark(SENT))
seed("ssh", "command", [2], session, session, asked(b"exec", text(b"1 // 0"), channel=1), asked(b"signal", text(b"INT"), channel=1),
     asked(b"subsystem", text(b"sftp")), mark(WRITE, 1, 31), mark(REFUSE, 0), said(80, text(b"keepalive@openssh.com"), 1), mark(SENT))
seed("ssh", "way", [2], said(90, text(b"direct-tcpip"), number(3), number(9), number(9), text(b"localhost"), number(80), text(b"::1"), number(1)),
     mark(ACCEPT, 0), said(94, number(0), text(b"GET /")), mark(TAKE, 0, 5), mark(END, 0), mark(SENT), said(97, number(0)))


def sftp(kind, *parts):
    """A request of a client of files."""
    return text(bytes([kind]) + b"".join(parts))


handle, other_handle, nothing = text(number(3)), text(number(4)), number(0)
init = sftp(1, number(3))
seed("sftp", "write_and_read", [40], init, sftp(3, number(1), text(b"/f"), number(27), nothing), sftp(6, number(2), handle, bytes(8), text(b"some data")),
     sftp(5, number(3), handle, bytes(8), number(100)), sftp(8, number(4), handle), sftp(10, number(5), handle, number(1), bytes(7), b"\3"),
     sftp(4, number(6), handle))
seed("sftp", "folders", [255], init, sftp(14, number(1), text(b"/d"), nothing), sftp(14, number(2), text(b"d/e"), nothing), sftp(11, number(3), text(b"/d")),
     sftp(12, number(4), handle), sftp(12, number(5), handle), sftp(18, number(6), text(b"/d/e"), text(b"/g")), sftp(15, number(7), text(b"/d")),
     sftp(13, number(8), text(b"/other")), sftp(16, number(9), text(b"~/a/../b")), sftp(17, number(10), text(b"/g")), sftp(9, number(11), text(b"/g"), nothing))
seed("sftp", "extensions", [7], init, *[sftp(200, number(at), text(name + b"@openssh.com"), text(b"/a"), text(b"/b"))
                                        for at, name in enumerate((b"limits", b"statvfs", b"fsync", b"posix-rename", b"expand-path", b"hardlink"))])
wanted = number(0x8000000f) + bytes(28) + number(1) + text(b"name") + text(b"value")
seed("sftp", "attributes", [3], init, sftp(3, number(1), text(b"/f"), number(3), wanted), sftp(3, number(2), text(b"/g"), number(10), nothing),
     sftp(200, number(3), text(b"copy-data"), handle, bytes(16), other_handle, bytes(8)), sftp(200, number(4), text(b"fstatvfs@openssh.com"), handle),
     sftp(200, number(5), text(b"users-groups-by-id@openssh.com"), text(number(0) + number(7)), text(number(1000))),
     sftp(200, number(6), text(b"lsetstat@openssh.com"), text(b"/l"), wanted), sftp(200, number(7), text(b"expand-path@openssh.com"), text(b"~anna/n")),
     sftp(9, number(8), text(b"/f"), wanted), sftp(10, number(9), handle, wanted), sftp(19, number(10), text(b"/l")), sftp(7, number(11), text(b"/l")),
     sftp(20, number(12), text(b"/f"), text(b"/l")), sftp(16, number(13), text(b"/w")), sftp(19, number(14), text(b"/w")))


def frame(first, content):
    """As a browser sends it, with a mask of zeros."""
    return bytes([first, 0x80 | len(content)]) + bytes(4) + content


request = b"GET /ws?a=b&c HTTP/1.1\r\nHost: localhost:1\r\nOrigin: http://localhost:1\r\nCookie: b=c; a=d\r\nConnection: Upgrade\r\n" \
    b"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
seed("web", "socket", [60], request, frame(1, b"be"), frame(0x89, b"ping"), frame(0x80, b"gin"), frame(0x88, b"\x03\xe8"))
seed("web", "call", [255], b"POST /a/b HTTP/1.1\r\nAuthorization: Bearer t\r\nIdempotency-Key: k\r\n",
     b"Expect: 100-continue\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n")
seed("web", "page", [255], b"GET /index.html HTTP/1.1\r\nHost: 127.0.0.1\r\nIf-None-Match: \"a\"\r\nConnection: close\r\n\r\n")


def tar_head(name, kind=b"0", size=0, link=b"", rest=b""):
    """SUM stands where the target puts the right one. `rest`: from the magic on."""
    head = struct.pack("100s8s8s8s12s12s8sc100s", name, b"0000644", b"0", b"0", b"%011o" % size, b"1", b"SUM", kind, link)
    return struct.pack("512s", head + rest)


def tar_text(kind, content):
    return tar_head(b"head", kind, len(content)) + struct.pack("512s", content)


def tar_records(*records):
    """Each with its length before it, which counts itself."""
    return tar_text(b"x", b"".join(b"%d %s\n" % (len(record) + 4, record) for record in records))


posix = struct.pack("8s80s155s", b"ustar\00000", b"", b"folder/inner")
map_of_two = struct.pack("12s12s12s12s", b"0", b"3", b"10000", b"2")
seed("tar", "kinds", [127, 255], tar_head(b"a/", b"5"), tar_head(b"a/f", size=5), struct.pack("512s", b"hello"), tar_head(b"a/l", b"2", link=b"f"),
     tar_head(b"a/n", b"1", link=b"a/f"), tar_head(b"c", b"3"), tar_head(b"p", b"6"), tar_head(b"name", rest=posix), bytes(1024))
seed("tar", "long_names", [3, 255], tar_text(b"L", b"long/" * 30), tar_text(b"K", b"to/" * 40), tar_head(b"cut", b"2"), bytes(512))
seed("tar", "records", [50, 255], tar_records(b"path=from/records", b"mtime=12.5", b"uid=12345", b"SCHILY.xattr.user.a=b"), tar_head(b"f"),
     tar_text(b"g", b"10 gid=77\n"), tar_head(b"../f"), bytes(512))
seed("tar", "old_holes", [255, 255], tar_head(b"holes", b"S", 5, rest=struct.pack("129s96s", b"ustar  ", map_of_two) + b"\0" + b"20000"),
     struct.pack("512s", b"abcde"), bytes(512))
seed("tar", "holes_in_records", [9, 255], tar_records(b"GNU.sparse.size=99", b"GNU.sparse.map=1,2,50,3"), tar_head(b"holes", size=5),
     struct.pack("512s", b"abcde"), bytes(512))
seed("tar", "holes_in_bytes", [9, 255], tar_records(b"GNU.sparse.major=1", b"GNU.sparse.name=b", b"GNU.sparse.realsize=9999"),
     tar_head(b"a", size=517), struct.pack("512s512s", b"2\n0\n3\n9000\n2\n", b"abcde"), bytes(512))
seed("tar", "clone", [255, 255], tar_records(b"GNU.sparse.size=9000", b"GNU.sparse.map=0,5",
                                             b"EIDOLON.times=1,2", b"EIDOLON.xattr=user.=\0b"),
     tar_head(b"f", size=5), struct.pack("512s", b"hello"), tar_records(b"EIDOLON.clone=1,0,2"),
     tar_head(b"f", b"C", link=b"f"), bytes(512))

seed("stored_tree", "sound", [0])
seed("stored_tree", "cycles", [0, 4, 48, 0], [0, 2, 0, 2])
seed("stored_tree", "names_and_lost_page", [9, 4, 69, 46], [14, 0, 3])


# Steps of fuzz_frames.c, by their first byte.
def packet(six, protocol, payload):
    return bytes([1, six, protocol, len(payload)]) + payload


def segment(flow, flags, size=0, ahead=0):
    return bytes([2, flow, flags, ahead, 0, 255, size, 0])


def call(which, number, root):
    return bytes([6, which, number, root])


seed("frames", "data", segment(0, 24, 100), segment(0, 24, 100, 174), segment(0, 24, 200), call(0, 4, 30), call(1, 4, 99),
     segment(0, 16) * 4, [7, 11], segment(0, 17), call(3, 4, 0), segment(0, 16))
seed("frames", "opening", segment(3, 18), segment(4, 2), segment(4, 16, 9), segment(6, 2), segment(6, 16), call(2, 0, 0), [8, 0],
     segment(1, 24, 9), call(4, 5, 0), segment(1, 17), segment(7, 2))
seed("frames", "datagrams", [3, 0, 9, 3, 1, 9, 3, 4, 9], call(6, 2, 9), call(8, 2, 70), [5, 1, 4, 0, 60], call(7, 2, 9),
     call(1, 3, 3), [5, 3, 3, 0, 40], call(10, 2, 3))
seed("frames", "fragments", *[[4, six + 2, 17, 0, 16, 15, 160, 0, 80, 0, 32, 0, 0, 4, six, 17, 2, 16] + [0] * 8 for six in (0, 1)])
seed("frames", "echo", packet(0, 1, b"\x08" + bytes(15)), packet(1, 58, b"\x80" + bytes(15)), packet(0, 6, bytes(20)),
     packet(1, 0, bytes([60, 0, 1, 4, 0, 0, 0, 0, 58, 0, 1, 4, 0, 0, 0, 0, 128]) + bytes(7)))
seed("frames", "router", packet(1, 58, struct.pack(">4BBBHII", 134, 0, 0, 0, 64, 0, 60, 0, 0) + bytes([1, 1, 2, 0, 0, 0, 0, 2])
     + struct.pack(">4BIII16s", 3, 4, 64, 0xc0, 90, 30, 0, b"\x20\x01") + struct.pack(">BBHI", 5, 1, 0, 1400)), call(9, 2, 50),
     call(15, 0, 0), [7, 17])
seed("frames", "arp", [0, 42], b"\xff" * 6, [2, 0, 0, 0, 0, 7, 8, 6, 0, 1, 8, 0, 6, 4, 0, 2, 2, 0, 0, 0, 0, 7, 10, 0, 2, 7], bytes(6), [10, 0, 2, 15])


# Steps of fuzz_agent.c. An input's first byte selects the machine.
def ask(*lines):
    return b"".join(bytes([0, len(line) + 6]) + f"agent {line}\0".encode() for line in lines)


def configure(*flips):
    """Each is an offset in struct agent_settings, and the bits to flip there."""
    return bytes([10, len(flips)]) + b"".join(struct.pack("<HB", *flip) for flip in flips)


REVISION, VLAN, DRY_RUN, RESIZES = 112, 104, 180, 181
EVENT = b"\x201.000 info event 5 disk damaged\n"
seed("agent", "reading", [0, 1], EVENT, [200, 2, 0, 2, 3, 2], b"\0\6status\0",
     ask("status", "log 0", "events 5", "disk 1", "disk 0 4096", "uncache 0", "raw YQpi"))
seed("agent", "settings", [13],
     configure((REVISION, 1), (VLAN, 2), (VLAN + 2, 24), (VLAN + 4, 172), (VLAN + 7, 5)),
     ask("monitor " + "1" * 64, "backup"), [4, 2, 0, 1, 0, 0, 0], configure((REVISION, 2)), [3, 7],
     ask("has-keys 0"), configure((DRY_RUN, 1)))
seed("agent", "records", [0, 6, 1, 48, 4, 65, 7, 1, 32], EVENT, [5, 0, 1, 1, 99, 0, 1],
     ask("status", "events 0", "log 0", "start"))
seed("agent", "sizes", [0], configure((RESIZES, 1), (DRY_RUN, 1)), ask("leave"),
     configure((RESIZES, 1), (4, 32), (8, 2)))
seed("agent", "bundle", [1], ask("stop"), [9, 0, 0],
     ask("bundle done", "status", "bundle take", "bundle drop", "start"))
seed("agent", "staged", [0], ask("stop"), [9, 0, 0], ask("bundle done"), [6, 0], ask("start"))
seed("agent", "kernel", [1, 8, 0], ask("status", "kill", "start"))
seed("agent", "erase", [16], ask("kill", "lose-disk keep", "erase"))
seed("agent", "trial", [2], ask(f"kernel confirm {1:032}", "kernel drop"), [2, 255, 255])
