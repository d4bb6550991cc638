"""Which services map a TLS library (objects/programs/systemctl/tls_services.h).

A copy of BusyBox stands in for the library, since a program is mapped like one."""

from container_images import member
from test_services import System, unit

FILES = {"openssl": "libssl.so.3", "gnutls": "libgnutls.so.30", "nss": "libssl3.so",
         "wheel": "libssl-3e69114b.so.1.1", "hashes": "libcrypto.so.3", "other": "libssl.txt"}
LIST = "/usr/lib/eidolon/systemctl list-tls"
GENERATOR = "/run/systemd/system-generators/eidolon-generator"  # shows that systemd runs
START = b"""cp /bin/busybox $1; mkfifo $1.up $1.never
(exec -a sh $1 -c "echo >$1.up; read x <$1.never" & wait) &
read x <$1.up"""


class TlsServices(System):
    def test_running_services_are_listed_by_any_of_their_processes(self):
        units = [file for name, library in FILES.items() for file in unit(
            name, "Type=forking", f"ExecStart=sh /start /{library}", enabled=True)]
        self.begin(*units, member("start", START))
        self.assertEqual(self.sh(LIST).split(),
                         ["gnutls.service", "nss.service", "openssl.service", "wheel.service"])
        self.sh("systemctl stop gnutls nss openssl wheel")
        self.assertEqual(self.sh(LIST), "")

    def test_under_systemd_a_process_belongs_to_the_outermost_service_of_its_cgroup(self):
        self.begin(member("start", START))
        self.sh(f"mkdir -p $(dirname {GENERATOR}); : >{GENERATOR}")
        for group, library in (("system.slice/web.service/inner.service", "libssl.so.3"),
                               ("system.slice/web.service/other", "libssl.so.1"),
                               ("system.slice/plain.service", "libcrypto.so.3"),
                               ("user.slice/session-1.scope", "libgnutls.so.30")):
            self.sh(f"set -e; mkdir -p /sys/fs/cgroup/{group}; cd /sys/fs/cgroup/{group}; "
                    f"echo $$ >cgroup.procs; setsid sh /start /{library} >/dev/null 2>&1")
        self.assertEqual(self.sh(LIST), "web.service")
