"""What the operator does with each command of the table.

An operation takes the operator and a directory. It prepares the healthy cluster, and returns a
Change: the command's words, and how to see afterwards that it has taken effect.
"""

import collections
import random
import re
import shutil
import time

import lab

Change = collections.namedtuple("Change", "words is_done", defaults=[lambda: True])
Operation = collections.namedtuple("Operation", "prepare nodes on_hosts")
OPERATIONS = {}  # by the command, and the option that makes it another operation
DRAIN_LEASE_S = 120  # AGENT_LEASE_S

READ_ONLY = {
    "status", "events", "log", "list", "ps", "history", "get", "object list", "object show",
    "object export", "object links", "session list", "session show", "forward list", "admin list",
    "node ready", "backup --list", "backup --verify", "--version",
}
EXEMPT = {
    "it is a client, whose changes are writes in the world": {
        "shell", "attach", "ssh", "exec", "run", "call", "put", "desktop", "screen", "session end",
        "object import", "object restore", "object grant", "object revoke", "object link",
        "object unlink", "world acknowledge"},
    "each run does that to begin, to judge or to end": {
        "create", "admin join", "backup", "restore", "destroy"},
    "it runs beside other operations (promise 5)": {"backup --follow", "backup --unfollow"},
    "it changes no node, only the background process or a file": {
        "forward", "forward remove", "capture", "port", "image"},
    "it runs on a host, for `deploy` and the changes of members": {
        "node install", "node run", "node uninstall"},
    "it needs container images; compose/ interrupts it": {"up", "down", "compose"},
    "it needs an earlier release, so QEMU; releases/ has it": {"object upgrade"},
    "it needs a bare machine, so QEMU": {"check"},
    "it needs a time server; test_time_server has one": {"ntp"},
    "it changes only a repository; backup/ interrupts it": {"backup --prune"},
    "it discards the world": {"world reset"},
    "it replaces the directories; fleet/ interrupts it": {"migrate", "admin recover"},
    "it sends whatever the user types": {"node manage"},
    "it has a cluster of its own": {"demo"},
}


def operation(name, nodes=1, on_hosts=None):
    """`nodes`: the fewest voters that it needs. `on_hosts`: None if it works in both places."""
    def register(prepare):
        OPERATIONS[name] = Operation(prepare, nodes, on_hosts)
        return prepare
    return register


def any_node(operator):
    return random.choice(operator.nodes())


def world(operator):
    return operator.status()["worlds"][0]


def roster(operator):
    return operator.status()["roster"] or {"generation": 0, "keys": 0}


def wait_for_copies(operator):
    """Until each node has all acknowledged writes."""
    def committed():
        return [each["committed"] for node in operator.status()["nodes"] for each in node["worlds"]]
    newest = max(committed())
    lab.wait_until(lambda: min(committed()) >= newest, "all nodes have the writes", pause_s=0.3)


# Members

@operation("node add")
def add_node(operator, directory):
    if len(nodes := operator.nodes()) > 3:
        operator.must("node", "remove", directory, *nodes[3:], "--yes")
    before = len(operator.nodes())
    more = operator.new_hosts(3 - before) if before < 3 else [*operator.new_hosts(1), "--spare"]
    return Change(["node", "add", directory, *more], lambda: len(operator.nodes()) > before)


@operation("node remove")
def remove_node(operator, directory):
    if len(operator.nodes()) == 1:
        operator.must("node", "add", directory, *operator.new_hosts(1), "--spare")
        operator.status(operator.directories[-1])  # while it knows a host that answers
    witnesses = operator.nodes(lead="never")
    is_pair = len(operator.nodes()) == 2  # the full node cannot leave a witness alone
    node = witnesses[0] if witnesses and is_pair else any_node(operator)
    return Change(["node", "remove", directory, node, "--yes"],
                  lambda: node not in operator.nodes())


@operation("node replace", nodes=3)
def replace_node(operator, directory):
    """Another directory follows only while it knows a host that stays (docs/security.md)."""
    def identity(node):
        if node in operator.nodes():
            lines = operator.must("node", "manage", directory, node, "status")
            return re.search(r"raft_id (\w+)", lines)[1]
    node = any_node(operator)
    before = identity(node)
    host = operator.new_hosts(1) if operator.has_hosts else []
    return Change(["node", "replace", directory, node, *host], lambda: identity(node) != before)


@operation("node set")
def set_node(operator, directory):
    node = any_node(operator)
    leads = ["prefer"]
    if len(operator.nodes(wanted="voter")) >= 3 and not operator.nodes(lead="never"):
        leads.append("never")
    lead = random.choice(leads) if node in operator.nodes(lead="any") else "any"
    return Change(["node", "set", directory, node, "--lead", lead],
                  lambda: node in operator.nodes(lead=lead))


@operation("deploy", on_hosts=True)
def deploy(operator, directory):
    return Change(["deploy", directory])


# Keys

@operation("keys rotate")
def rotate_keys(operator, directory, *options):
    before = roster(operator)["keys"]
    return Change(["keys", "rotate", directory, *options],
                  lambda: roster(operator)["keys"] > before)


@operation("keys rotate --nodes")
def rotate_node_keys(operator, directory):
    return rotate_keys(operator, directory, "--nodes")


def admins(operator, directory):
    return {each["name"] for each in operator.report("admin", "list", directory)["admins"]}


@operation("admin add")
def add_admin(operator, directory):
    if "bob" in admins(operator, directory):
        operator.must("admin", "remove", directory, "bob")
    (operator.place / "bob.invitation").unlink(missing_ok=True)
    key = operator.new_key(f"key{next(operator.numbers)}")
    return Change(["admin", "add", directory, "bob", key],
                  lambda: "bob" in admins(operator, directory))


@operation("admin remove")
def remove_admin(operator, directory):
    if "bob" not in admins(operator, directory):
        operator.must(*add_admin(operator, directory).words)
    before = roster(operator)["keys"]
    return Change(["admin", "remove", directory, "bob"],
                  lambda: roster(operator)["keys"] > before
                  and "bob" not in admins(operator, directory))


@operation("monitor-key", on_hosts=True)
def replace_monitor_key(operator, directory):
    return Change(["monitor-key", directory, f"monitor{next(operator.numbers)}", "--new"])


# Settings

@operation("resize")
def resize(operator, directory):
    before = world(operator)["memory"]
    return Change(["resize", directory, "--size", f"{(before >> 20) + 8}M"],
                  lambda: world(operator)["memory"] > before)


@operation("vlan", on_hosts=True)
def set_vlan(operator, directory):
    before = world(operator)["vlan"]
    return Change(["vlan", directory, "none" if before else "20:192.168.20.5/24"],
                  lambda: world(operator)["vlan"] != before)


@operation("network set", on_hosts=True)
def set_address(operator, directory):
    address = operator.network.address()
    return Change(["network", "set", directory, "--world-address", f"{address}/24"],
                  lambda: world(operator)["address"] == address)


@operation("network ports")
def set_ports(operator, directory):
    """Both settings admit the operator's clients."""
    def all_open():
        return operator.report("network", "ports", directory)["all_open"]
    before = all_open()
    rules = ["1-65535", "1-65535/udp"] if before else ["all"]
    return Change(["network", "ports", directory, *rules], lambda: all_open() != before)


@operation("upgrade")
def upgrade(operator, directory):
    """To the same kernel: a native node runs no other."""
    return Change(["upgrade", directory])


@operation("world isolation")
def switch_isolation(operator, directory):
    before = world(operator)["isolation"]
    return Change(["world", "isolation", directory, "off" if before == "on" else "on"],
                  lambda: world(operator)["isolation"] != before)


# The world and its restore points

def point_names(operator, directory):
    return {each["name"] for each in operator.report("history", directory)["moments"]}


@operation("history keep")
def keep_point(operator, directory):
    for name in point_names(operator, directory):
        if name and name.startswith("point"):
            operator.must("history", "drop", directory, name)
    name = f"point{next(operator.numbers)}"
    return Change(["history", "keep", directory, name],
                  lambda: name in point_names(operator, directory))


def new_point(operator, directory):
    words = keep_point(operator, directory).words
    operator.must(*words)
    return words[-1]


@operation("history drop")
def drop_point(operator, directory):
    name = new_point(operator, directory)
    return Change(["history", "drop", directory, name],
                  lambda: name not in point_names(operator, directory))


@operation("history retention")
def set_retention(operator, directory):
    hours = 24 + next(operator.numbers) % 100
    return Change(["history", "retention", directory, "--keep", f"{hours}h", "--yes"],
                  lambda: operator.report("history", "retention", directory)["keep_s"]
                  == hours * 3600)


@operation("rewind")
def rewind(operator, directory):
    name = new_point(operator, directory)
    operator.is_rewinding = True
    operator.write(directory)
    later = max(operator.ledger)
    return Change(["rewind", directory, name, "--yes"], lambda: later not in operator.ledger)


@operation("world reboot")
def reboot(operator, directory):
    return Change(["world", "reboot", directory])


@operation("world reboot --cold")
def reboot_cold(operator, directory):
    """Each leaves a copy of the files in restore points, and ten of them fill the disk."""
    numbers = sorted(each["number"] for each in operator.report("history", directory)["moments"])
    for number in numbers[:-8]:
        operator.must("history", "drop", directory, number)
    return Change(["world", "reboot", directory, "--cold"])


@operation("world resume")
def resume_world(operator, directory):
    """The request stands in for another site's take-over."""
    def is_suspended():
        return world(operator)["state"] == "stopped"

    def suspend():
        operator.must("node", "manage", directory, any_node(operator), "site taken")
        return is_suspended()
    lab.wait_until(suspend, "it is suspended")
    return Change(["world", "resume", directory, "--yes"], lambda: not is_suspended())


@operation("scrub")
def scrub(operator, directory):
    return Change(["scrub", directory])


@operation("recover", nodes=3)
def recover(operator, directory):
    """The hosts of all nodes but one die, or on this machine their disks."""
    wait_for_copies(operator)
    voters = operator.nodes(voter=True)
    lost = sorted(set(operator.nodes()) - {random.choice(voters)})
    if operator.has_hosts:
        operator.lose_hosts(lost)
        # No other directory accepts the new keys; its administrator is invited again.
        shutil.rmtree(operator.place / operator.directories.pop())
    else:
        operator.must("stop", directory)
        for node in lost:
            operator.must("node", "lose-disk", directory, node)
    return Change(["recover", directory, "--yes"])


# Stops and faults, which the advice of `status` undoes, and their opposites

def register_fault(command, takes_node=True, **where):
    operation(command, **where)(lambda operator, directory: Change(
        [*command.split(), directory, *([any_node(operator)] if takes_node else [])]))


register_fault("stop", takes_node=False)
register_fault("node stop")
register_fault("node kill")
register_fault("fault isolate", nodes=3, on_hosts=False)


@operation("fault cut", nodes=3, on_hosts=False)
def cut(operator, directory):
    return Change(["fault", "cut", directory, *random.sample(operator.nodes(), 2)])


@operation("fault heal", nodes=3, on_hosts=False)
def heal(operator, directory):
    operator.must(*cut(operator, directory).words)
    return Change(["fault", "heal", directory])


@operation("start")
def start(operator, directory):
    operator.fail_power()
    return Change(["start", directory])


@operation("node start")
def start_node(operator, directory):
    operator.must("node", "kill", directory, node := any_node(operator))
    return Change(["node", "start", directory, node])


@operation("node lose-disk", nodes=3)
def lose_disk(operator, directory):
    operator.must("node", "kill", directory, node := any_node(operator))
    return Change(["node", "lose-disk", directory, node])


@operation("move", nodes=3)
def move(operator, directory):
    followers = operator.nodes(voter=True, role="follower")
    node = random.choice(sorted(set(followers) - set(operator.nodes(lead="never"))))
    return Change(["move", directory, node])


@operation("host drain", nodes=3, on_hosts=True)
def drain(operator, directory):
    """A killed drain blocks those of other nodes until its lease ends, so the node is kept."""
    hosts = {node["id"]: node["host"] for node in operator.status()["nodes"]}
    if operator.drained not in hosts:
        time.sleep(DRAIN_LEASE_S if operator.drained else 0)
        operator.drained = random.choice(list(hosts))
    may_lead = set(operator.nodes(voter=True)) - set(operator.nodes(lead="never"))
    if operator.drained in may_lead and random.random() < 0.5:
        operator.must("move", directory, operator.drained)
    return Change(["host", "drain", hosts[operator.drained]])


@operation("host resume", nodes=3, on_hosts=True)
def resume(operator, directory):
    words = drain(operator, directory).words
    operator.must(*words)
    return Change(["host", "resume", words[-1]])
