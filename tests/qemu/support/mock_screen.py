"""Screens for a small system: the real unit, with a server that names its user and then echoes."""

import os
import re
import subprocess

from lab import ROOT

with open(os.path.join(ROOT, "objects/programs/screen/eidolon-screen@.service")) as unit:
    UNIT = unit.read()

SERVER = """
import os, socket, threading
def serve(viewer):
    viewer.sendall(f"RFB of {os.environ['USER']}\\n".encode())
    while data := viewer.recv(65536):
        viewer.sendall(data)
server = socket.socket(socket.AF_UNIX)
server.bind("vnc.new")
server.listen(1)
os.rename("vnc.new", "vnc")
while True:
    threading.Thread(target=serve, args=[server.accept()[0]]).start()
"""

# A script for `sh`. It adds the users ann, who is the default, and bob.
INSTALL = f"""set -e
mkdir -p /usr/lib/systemd/system /usr/lib/eidolon/screen /etc/eidolon
cd /usr/lib/eidolon/screen
cat >/usr/lib/systemd/system/eidolon-screen@.service <<'END'\n{UNIT}END
cat >server.py <<'END'\n{SERVER}END
cat >session <<'END'
#!/bin/sh -e
[ "$1" != prepare ] || exit 0
cd "$RUNTIME_DIRECTORY"
[ ! -e ~/broken ]
[ "$1" = wait ] || echo started >>~/starts
[ "$1" = wait ] || exec python3 /usr/lib/eidolon/screen/server.py
until [ -S vnc ]; do sleep 0.1; done
END
cat >login <<'END'
#!/bin/sh
[ "$1" = close ] || exec su "$2" -c '/usr/lib/eidolon/screen/session server'
END
chmod +x session login
echo ann >/etc/eidolon/screen-user
add() {{
    echo $1:x:$2:$2::/home/$1:/bin/sh >>/etc/passwd
    mkdir /home/$1
    chown $2:$2 /home/$1
}}
add ann 1000
add bob 1001
"""


def allow_key(user, public_key, options=""):
    """A script that makes it the user's only key."""
    return (f"mkdir -p ~{user}/.ssh; "
            f"echo '{options} {public_key}' >~{user}/.ssh/authorized_keys")


def ssh_command(stanza, key, login, target):
    """`ssh -W` with only that key. `stanza`: what `eidolon ssh --config` prints."""
    with open(key + ".conf", "w") as file:
        file.write(re.sub(r"IdentityFile .*", f"IdentityFile {key}", stanza))
    return ["ssh", "-F", key + ".conf", "-o", "LogLevel=INFO", "-W", target, f"{login}@eidolon"]


def first_line(command):
    """Of its output or errors, while its input stays open."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as client:
        return client.stdout.readline()
