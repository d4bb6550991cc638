"""`/` is `root` (CPython's world/tree.py): what Python and a shell see of each other."""

import os
import random

from with_python import PythonTest

LOOSE = "import os; print(os.listdir('/usr/lib/eidolon/loose'))"

# Python and a shell's calls change the tree; dictionaries are its model. Several steps pass unseen.
FUZZ = """
import os, random, shutil
def at(path):
    directory, model = root, whole
    for name in path: directory, model = directory[name], model[name]
    return directory, model
def anywhere():
    path, model = [], whole
    while type(model.get(name := random.choice("abc"))) is dict and random.random() < 0.7:
        path, model = path + [name], model[name]
    return path, name, model, "/" + "/".join(path + [name])
def seen(thing):
    return {n: seen(v) for n, v in thing.items()} if type(thing) is Directory else thing
def step(number):
    (path, name, model, place), (path2, name2, model2, place2) = anywhere(), anywhere()
    kind = random.choice(("set", "set", "set", "del", "move", "rm", "mv", "mv", "mv", "mkdir"))
    steps.append((kind, place, place2))
    can_move = name in model and not (place2 + "/").startswith(place + "/")
    if kind == "set":
        model[name] = value = random.choice((number, str(number), {}, {}))
        at(path)[0][name] = Directory() if value == {} else value
    elif kind == "mkdir" and name not in model:
        model[name] = {}; os.mkdir(place)
    elif kind == "del" and name in model:
        del at(path)[0][name], model[name]
    elif kind == "rm" and name in model:
        (shutil.rmtree if type(model.pop(name)) is dict else os.unlink)(place)
    elif kind == "move" and can_move:
        source, target = at(path)[0], at(path2)[0]
        value = source[name]; del source[name]; target[name2] = value
        model2[name2] = model.pop(name)
    elif kind == "mv" and can_move and name2 not in model2:
        os.rename(place, place2); model2[name2] = model.pop(name)
def fuzz(seed, rounds):
    global whole, steps
    random.seed(seed); whole, steps = {}, []
    for number in range(rounds):
        step(number)
        if random.random() < 0.1:
            assert seen(root) == whole, (seen(root), whole, steps[-25:])
    for name in root.keys(): del root[name]
"""


class Contents(PythonTest):
    def test_texts_and_bytes_are_files_and_come_back_as_they_were_assigned(self):
        values = "['', 'gr\\xfcn\\r\\n', 'a\\0b', 'half \\ud800', b'', b'plain', b'\\0\\xff']"
        self.prints(f"for value in {values}:\n root.x = value\n assert root.x == value, value", "")
        self.value("root.text, root.data = 'one', b'two'")
        self.assertEqual(self.shell("cat text data; mv data other"), "onetwo")
        self.prints("root.other", "b'two'")

    def test_what_a_shell_writes_is_a_text_if_it_can_be(self):
        self.shell(r"mkdir d; echo one > d/a; printf '\377' > d/b; printf 'a\0' > d/c; mkfifo d/p")
        self.prints("root.d.items()",
                    r"[('a', 'one\n'), ('b', b'\xff'), ('c', b'a\x00'), ('p', None)]")

    def test_an_assigned_text_keeps_the_files_rights_its_owner_and_links_to_it(self):
        self.shell("echo old > a; chown 1000 a; chmod 750 a; ln -s a b")
        self.value("root.b = 'new'")
        self.assertEqual(self.shell("stat -c '%a %u' a; stat -c %F b; cat a"),
                         "750 1000\nsymbolic link\nnew")

    def test_each_kind_takes_the_place_of_each_other(self):
        kinds = "(lambda: 5, lambda: 'text', lambda: b'bytes', Directory)"
        self.prints(f"for one in {kinds}:\n for other in {kinds}:\n"
                    "  root.x = one(); root.x = new = other()\n"
                    "  assert root.x == new and list(root) == ['x'], (one, other)\n"
                    "del root.x, new; print(list(root), __import__('os').path.lexists('/x'))",
                    "[] False")
        self.prints(LOOSE, "[]")

    def test_names_that_no_file_can_have_are_names_of_objects(self):
        self.prints("for name in ('a/b', '..', '', 'x' * 300, 'a\\0'):\n root[name] = 'text'\n"
                    " assert root[name] == 'text' and name in root and list(root) == [name]\n"
                    " del root[name]", "")
        self.raises("TypeError", "root[5] = 1")

    def test_a_chain_of_directories_may_be_deeper_than_paths(self):
        self.prints("root.first = last = Directory()\n"
                    "for _ in range(300): last['n' * 20] = Directory(); last = last['n' * 20]\n"
                    "last.text = 'deep'; print(last.text)", "deep")

    def test_ls_shows_all_below_and_ends_at_circles(self):
        self.value("root.a = Directory(); root.a.me = root.a; root.a.n = 5; root.t = 'x' * 999")
        self.prints("ls()", "<root>\n  a/\n    me/ ...\n    n = 5\n  t = '" + "x" * 59 + "...")

    def test_a_directory_is_copied_and_pickled_with_what_it_holds(self):
        self.prints("import copy, pickle\nroot.a = Directory(); root.a.n = [1]; root.a.t = 'x'\n"
                    "root.b = copy.deepcopy(root.a); root.c = pickle.loads(pickle.dumps(root.a))\n"
                    "root.a.n.append(2); print(root.b.items(), open('/c/t').read())",
                    "[('n', [1]), ('t', 'x')] x")


class Shells(PythonTest):
    def setUp(self):
        super().setUp()
        self.value("root.a = Directory(); root.a.n = [1]; root.a.b = Directory(); root.a.b.m = 2")

    def test_objects_are_listed_and_no_file_hides_behind_one(self):
        self.assertEqual(self.shell("ls a"), "b\nn")
        self.shell("! echo x > a/n; ! rmdir a/b")
        self.prints("root.a.n, root.a.b.m", "([1], 2)")

    def test_an_object_is_removed_moved_and_replaced_like_a_file(self):
        self.shell("mv a/n moved; rm a/b/m")
        self.prints("'n' in root.a, 'm' in root.a.b, root.moved", "(False, False, [1])")
        self.shell("mv moved a/back")
        self.prints("root.a.back, list(root)", "([1], ['a'])")
        self.shell("echo text > new; mv new a/back")
        self.prints("root.a.back", r"'text\n'")

    def test_two_objects_change_places(self):
        self.value("root.one, root.two = 1, 2")
        self.shell("mv one x; mv two one; mv x two")
        self.prints("root.one, root.two", "(2, 1)")

    def test_a_folder_that_is_moved_keeps_its_objects_and_is_the_same_directory(self):
        self.value("a = root.a")
        self.shell("mkdir c; mv a c/d")
        self.prints("a.t = 'text'; print(root.c.d is a, list(root), a.b.m)", "True ['c'] 2")
        self.assertEqual(self.shell("cat c/d/t"), "text")

    def test_objects_follow_though_nobody_has_their_directory(self):
        self.shell("mkdir -p /home/ann; mv a/b /home/ann/b; rm -r a; mkdir a")
        self.prints("list(root.a), root['/home'].ann.b.m", "([], 2)")
        self.shell("mv /home/ann/b b; ln -s b link")
        self.prints("root.link is root.b, root.b.m", "(True, 2)")

    def test_objects_follow_into_system_directories_and_back(self):
        self.value("a = root.a; root.one = [3]")
        self.shell("mkdir -p /usr/local /usr/share; mv a /usr/local; mv one /usr/share")
        self.prints("list(root), root['/usr'].local.a is a, root['/usr'].share.one",
                    "([], True, [3])")
        self.shell("mv /usr/local/a /boot; mv /usr/share/one /usr/local")
        self.prints("list(root), root['/boot'].b.m, root['/usr'].local.one", "([], 2, [3])")
        self.shell("mv /boot a; mv /usr/local/one .")
        self.prints("root.a is a, a.n, root.one", "(True, [1], [3])")

    def test_a_move_to_another_mount_fails_and_loses_nothing(self):
        self.assertIn("cross-device", self.shell("! mv a/n /dev/shm 2>&1; ! mv a /dev/shm 2>&1"))
        self.shell("rm -r /dev/shm/a")
        self.prints("root.a.n, root.a.b.m", "([1], 2)")

    def test_a_removal_needs_no_search(self):
        self.value("from unittest import mock; nodes = __import__('_sessions').nodes")
        self.shell("rm a/n; rm -r a/b")
        self.prints("with mock.patch.object(nodes, 'below', None): print(list(root.a))", "[]")

    def test_a_folder_goes_into_the_one_that_was_in_it(self):
        self.shell("mv a old; mkdir a; mv old/b a/b; mv old a/b/old")
        self.prints("root.a.b.old.n, root.a.b.m, list(root.a.b.old)", "([1], 2, ['n'])")

    def test_who_has_a_directory_that_was_removed_can_hang_it_again(self):
        self.value("a = root.a")
        self.shell("rm -r a")
        self.prints("a.t = 'text'; print(list(root), a.items())", "[] [('n', [1]), ('t', 'text')]")
        self.value("root.again = a")
        self.assertEqual(self.shell("cat again/t"), "text")

    def test_a_copy_of_a_folder_has_its_files_only(self):
        self.shell("echo text > a/t; cp -a a c")
        self.prints("list(root.c), list(root.c.b), root.a.n", "(['b', 't'], [], [1])")

    def test_what_a_fork_drops_stays_for_its_parent(self):
        self.prints("import os\na = root.a; a.t = 'text'; del root.a; root.n = 1\n"
                    "if (child := os.fork()) == 0: del a, root.n; root.m = 2; os._exit(0)\n"
                    "os.waitpid(child, 0); print(a.t, root.items())", "text [('n', 1)]")


class Places(PythonTest):
    def test_any_changes_leave_what_dictionaries_would_have(self):
        seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
        self.value(FUZZ)
        self.assertEqual(self.world.exec(f"fuzz({seed}, 1000)", "test"), ("", False), f"{seed=}")
        self.prints(LOOSE, "[]")

    def test_a_directory_gets_its_files_when_it_hangs(self):
        self.value("d = Directory(); d.e = Directory(); d.e.t = 'text'; d.e.up = d; root.d = d")
        self.assertEqual(self.shell("cat d/e/t"), "text")
        self.prints("root.d.e.up is d", "True")

    def test_one_that_is_taken_out_lives_for_as_long_as_somebody_has_it(self):
        self.value("root.d = d = Directory(); d.e = e = Directory(); d.t = e.t = 'text'\n"
                   "del root.d")
        self.shell("! ls d")
        self.prints("print(d.t); del d; print(e.t); e.me = e", "text\ntext")
        self.value("del e; import gc; gc.collect()")
        self.prints(LOOSE, "[]")

    def test_a_circle_of_directories_that_nobody_has_leaves_nothing(self):
        self.value("root.d = d = Directory(); d.e = Directory(); d.e.up = d; d.e.t = 'text'\n"
                   "del root.d, d; import gc; gc.collect()")
        self.prints(LOOSE, "[]")

    def test_the_folder_goes_to_a_second_name_when_the_first_is_deleted(self):
        self.value("root.a = Directory(); root.a.t = 'text'; root.b = root.a; del root.a")
        self.assertEqual(self.shell("cat b/t"), "text")

    def test_one_within_a_deleted_folder_goes_where_it_hangs_too(self):
        self.value("root.a = a = Directory(); a.b = Directory(); a.c = Directory()\n"
                   "a.b.t = a.c.t = 'text'; root.b = a.b; del root.a; root.c = a.c")
        self.assertEqual(self.shell("cat b/t c/t"), "texttext")
        self.prints("a.b is root.b, a.c is root.c", "(True, True)")

    def test_two_directories_change_places(self):
        self.value("root.a, root.b = Directory(), Directory(); root.a.t, root.b.t = 'a', 'b'\n"
                   "root.a, root.b = root.b, root.a")
        self.assertEqual(self.shell("cat a/t b/t"), "ba")

    def test_the_systems_folders_come_only_when_asked_for(self):
        self.prints("root['/etc'].passwd[:5], '/etc' in root", "('root:', True)")
        self.prints("list(root), 'etc' in root, hasattr(root, 'etc')", "([], False, False)")
        self.value("root['/etc'].motd = 'hello'")
        self.assertEqual(self.shell("cat /etc/motd"), "hello")
        self.raises("KeyError", "del root['/etc']")

    def test_an_object_and_a_folder_of_the_system_share_a_name(self):
        self.prints("root.etc, root.run = 'text', Directory(); root.run.t = 'x'\n"
                    "print(root.items(), 'passwd' in root['/etc']); del root.etc, root.run",
                    "[('etc', 'text'), ('run', <Directory of 1>)] True")
        self.shell("cat /etc/passwd; ! ls /run/t")

    def test_files_and_folders_go_to_another_volume_and_back(self):
        self.value("import ctypes, os; os.mkdir('/disk'); libc = ctypes.CDLL(None)\n"
                   "assert libc.mount(b'x', b'/disk', b'tmpfs', 0, None) == 0")
        self.addCleanup(self.value, "libc.umount2(b'/disk', 2)")
        self.value("root.a = a = Directory(); a.t, a.n = b'text', 5; root.disk.t = 'more'\n"
                   "root.disk.a = a; del root.a")
        self.assertEqual(self.shell("cat disk/a/t disk/t"), "textmore")
        self.prints("del root.disk.a; root.b = a; print(root.b.items(), list(root.disk))",
                    "[('n', 5), ('t', b'text')] ['t']")

    def test_threads_change_one_directory_at_once(self):
        self.prints("from concurrent.futures import ThreadPoolExecutor as Pool\n"
                    "def change(value):\n for _ in range(150):\n"
                    "  root.x = value(); assert 'x' in root and root.x is not None\n"
                    "root.x = 0\nlist(Pool(3).map(change, (int, str, Directory)))\n"
                    "print(list(root))", "['x']")


class Ends(PythonTest):
    MEMORY_MIB = 128

    def test_a_full_world_refuses_a_text_keeps_the_old_one_and_deletes(self):
        self.value("root.t = 'old'; root.d = Directory(); long = 'x' * 3_000_000")
        self.shell("! cat /dev/zero > d/filler")
        self.raises("MemoryError", "root.t = long")
        self.prints("root.n = 5; print(root.t, root.n); del root.d; root.t = long", "old 5")
        self.prints(LOOSE, "[]")

    def test_files_outlive_the_interpreter_and_objects_leave_their_names_free(self):
        self.value("root.d = Directory(); root.d.n, root.d.t = 5, b'text'")
        self.raises("has ended", "__import__('ctypes').CDLL(None)._exit(3)")
        self.world.connect(first=b"set acknowledged\n").read_to_end()
        self.prints("len(root); open('/d/n', 'w').write('new'); print(root.d.items())",
                    "[('n', 'new'), ('t', b'text')]")
