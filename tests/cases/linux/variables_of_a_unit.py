# libvirt's daemons, Docker and most of Debian's servers take options and passwords from an
# EnvironmentFile=.
# Run: eidolon run DIR --alone variables_of_a_unit.py (on Linux: as root, under systemd)
import atexit
import os
import subprocess
import tempfile


def systemctl(*words):
    done = subprocess.run(["systemctl", *words], capture_output=True, text=True, timeout=100)
    return done.returncode, done.stdout.strip()


def unit(name, *lines):
    """Writes a unit that is gone at the end. Lines before any heading are of [Service]."""
    path = "/run/systemd/system/" + (name if "." in name else name + ".service")
    open(path, "w").write("\n".join(["[Service]"] * ("." not in name) + list(lines)) + "\n")
    atexit.register(lambda: (systemctl("stop", name), systemctl("reset-failed", name),
                             os.unlink(path)))
    return name


folder = tempfile.mkdtemp(dir="/run")
open(folder + "/variables", "w").write(r'''
V1="--timeout 120"
V2=two   blanks
V3=it's
V4={"key": "value"}
V5='C:\new\table'
V6="^a\tb\.c$"
V7="first \
second"
V8="one
two"
V9="cost: \$5"
''')
systemctl("start", unit(
    "case-variables", "Type=oneshot", f"EnvironmentFile={folder}/variables",
    """Environment="W1=a b" 'W2=c d' W3=100%%""", f"StandardOutput=append:{folder}/said",
    r"ExecStart=/bin/sh -c 'for n in V1 V2 V3 V4 V5 V6 V7 V8 V9 W1 W2 W3; do "
    r"""eval "v=\\$$$$n"; printf "%%s <%%s>\\n" $$n "$$v"; done'""",
    r"""ExecStart=/bin/sh -c 'printf "<%%s>" "$$@"; echo' words $V1 ${V1} $MISSING x${W3}""",
    "ExecStart=/bin/echo first ; /bin/echo second"))
print(open(folder + "/said").read(), end="")
subprocess.run(["rm", "-r", folder])
