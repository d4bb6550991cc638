"""`multiprocessing` is each session's own, though they share one process."""

from sets import slow
from world import WorldTest, parse_exec

PROGRAM = """
import multiprocessing as m
from concurrent.futures import ProcessPoolExecutor
def times(n): return %d * n
def tell(queue): queue.put((times(1), m.current_process().name))
def use(context=m):
    queue = context.Queue()
    child = context.Process(target=tell, args=(queue,))
    child.start()
    print(*queue.get(), end=' ')
    child.join()
    with context.Pool(2) as pool: print(pool.map(times, [1, 2]), end=' ')
    with ProcessPoolExecutor(1) as pool: print(pool.submit(times, 3).result(), child.exitcode)
"""
LEAVES_CHILD = """
import multiprocessing as m, time
child = m.Process(target=time.sleep, args=(1000,), daemon=True)
child.start()
print(child.pid)
"""


class MultiprocessingTest(WorldTest):
    MEMORY_MIB = 192

    def run_to_end(self, source):
        """As `eidolon run` does: its session ends with it. Returns all that the client is sent."""
        client = self.world.connect(first=b"exec /run-as-command/program %d\n%s"
                                    % (len(source), source.encode()))
        self.addCleanup(client.close)
        answer = client.read_to_end().decode()
        self.assertTrue(answer.endswith("x 0\n"), answer)
        return answer

    def test_programs_one_after_the_other_each_begin_anew(self):
        for factor in 2, 5:
            said = self.run_to_end(PROGRAM % factor + "import io, sys\nout = sys.stdout\n"
                                   "sys.stdout = io.StringIO()\nuse()\n"
                                   "print(sys.stdout.getvalue(), file=out)")
            self.assertIn(f"{factor} Process-1 [{factor}, {2 * factor}] {3 * factor} 0\n", said)

    @slow
    def test_sessions_at_once_each_run_their_own_functions(self):
        for factor in 2, 5:
            self.run_source(PROGRAM % factor + "kept = m.Pool(1)", f"by{factor}")
        clients = {factor: self.world.start_exec("use()", f"by{factor}") for factor in (2, 5)}
        for factor, client in clients.items():
            self.assertEqual(parse_exec(client.read_to_end()),
                             (f"{factor} Process-2 [{factor}, {2 * factor}] {3 * factor} 0\n",
                              False))
            self.assertEqual(self.world.value("kept.apply(times, (7,)), len(m.active_children())",
                                              f"by{factor}"), f"({7 * factor}, 1)")

    def test_end_of_a_program_ends_its_daemons_and_no_others(self):
        stays = int(self.run_source(LEAVES_CHILD))
        self.run_to_end(LEAVES_CHILD)
        self.assertIn(f"\nq {stays} ", self.world.look())
        self.assertEqual(self.world.look().count("\nq "), 3)  # with init and the interpreter

    def test_child_that_is_ended_before_its_first_step_ends(self):
        source = LEAVES_CHILD.replace("print(child.pid)", "child.terminate(); child.join()")
        self.assertEqual(self.run_source(source + "print(child.exitcode)"), "-15\n")

    def test_child_has_its_own_sessions_sockets_and_keeps_none_of_others_open(self):
        self.run_source("import socket; near, far = socket.socketpair()", "other")
        self.run_source("import multiprocessing as m, socket\nnear, far = socket.socketpair()\n"
                        "def greet(): near.send(b'own')\npool = m.Pool(1); pool.apply(greet)")
        self.assertEqual(self.world.value("far.recv(9)"), "b'own'")
        source = "near.close(); print(far.recv(9, socket.MSG_DONTWAIT))"
        self.assertEqual(self.world.value(source, "other"), "b''")

    @slow
    def test_each_session_chooses_how_its_processes_start(self):
        self.run_source("import multiprocessing as m; m.set_start_method('spawn')", "other")
        self.assertEqual(self.world.value("__import__('multiprocessing').get_start_method()"),
                         "'fork'")
        program = PROGRAM % 2 + "if __name__ == '__main__': m.set_start_method('spawn'); use()"
        self.run_source(f"root['main.py'] = {program!r}")
        self.assertEqual(self.run_source("import eidolon; eidolon.run('/main.py')", "spawns"),
                         "2 Process-1 [2, 4] 6 0\n")
