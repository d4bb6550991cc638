"""Which program the world of a cluster is born of, chosen before its first start. No command
chooses one that a kernel does not have, or a world of tests."""

import struct

MAGIC = 0x544F4F424E444945  # include/disk/boot_config.h
PROGRAM_AT, CHECKSUM_AT = 355, 360
WORD = (1 << 64) - 1


def fold(a, b):
    product = a * b
    return (product ^ product >> 64) & WORD


def hash64(seed, data):
    """include/disk/hash64.h"""
    k0, k1 = 0x9E3779B97F4A7C15, 0xC2B2AE3D27D4EB4F
    k2, k3 = 0xD6E8FEB86659FD93, 0xA0761D6478BD642F
    a, b = seed ^ k0, fold(seed ^ k1, k2)
    for words in struct.iter_unpack("<4Q", data + bytes(-len(data) % 32)):
        a = fold(words[0] ^ k1, words[1] ^ a)
        b = fold(words[2] ^ k3, words[3] ^ b)
    return fold(a ^ k2, b ^ len(data) ^ k3)


def choose(cluster, program, nodes=3):
    with open(f"{cluster.directory}/cluster", "a") as file:
        file.write(f"world_program {program}\n")
    for node in range(1, nodes + 1):
        with open(f"{cluster.directory}/node{node}/boot.conf", "r+b") as file:
            config = bytearray(file.read(CHECKSUM_AT))
            config[PROGRAM_AT] = program
            file.seek(0)
            file.write(config + struct.pack("<Q", hash64(MAGIC, bytes(config))))


def chosen(cluster):
    with open(f"{cluster.directory}/node1/boot.conf", "rb") as file:
        return file.read()[PROGRAM_AT]
