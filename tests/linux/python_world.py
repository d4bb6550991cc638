"""A world of Linux programs with the small system and the world's own Python."""

import world
from linux_world import LinuxWorld
from system_files import archive


class PythonWorld(LinuxWorld):
    def __init__(self, memory_mib=128, **options):
        super().__init__(None, memory_mib=memory_mib, image=None, **options)

    def put(self, files):
        """By their paths: a text, bytes, or a `Path` of this machine."""
        self.bring(archive({path: content.encode() if isinstance(content, str) else
                            content if isinstance(content, bytes) else str(content)
                            for path, content in files.items()}))

    def start_file(self, path, how="run"):
        """As `eidolon run` does; the client has heard the session's name."""
        source = f"__import__('eidolon').{how}({path!r})".encode()
        client = self.connect(first=b"exec /run-as-command/program %d\n" % len(source) + source)
        client.session = client.expect(r"input 1\nsession (\S+)\n")[1].decode()
        client.begins = client.taken
        return client

    def run_file(self, path, how="run"):
        return ending_of(self.start_file(path, how))


def ending_of(client, kinds=b"oe"):
    """What it printed to output and errors, and its exit status."""
    client.wait_end()
    client.close()
    output, at = b"", getattr(client, "begins", 0)
    while True:
        end = client.received.index(b"\n", at)
        kind, number = client.received[at:end].split()
        if kind == b"x":
            return output.decode(), int(number)
        at = end + 1 + int(number)
        output += client.received[end + 1:at] if kind in kinds else b""


class PythonTest(world.WorldTest):
    MEMORY_MIB = 128

    def setUp(self):
        self.new_world()

    def new_world(self, **options):
        self.world = PythonWorld(self.MEMORY_MIB, ports=(8001,), **options)
        self.addCleanup(self.world.stop)

    def prints(self, source, expected, how="run", status=0):
        """As a program in a session of its own."""
        self.world.put({"/programs/p/main.py": source})
        self.assertEqual(self.world.run_file("/programs/p/main.py", how), (expected, status))
