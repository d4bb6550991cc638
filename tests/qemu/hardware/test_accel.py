"""The choice between KVM and emulation, on a pretended machine: the processor's flags, /dev/kvm and
QEMU are stand-ins, in mounts that are private to a process of the test. tests/kvm has real KVM."""

import os
import re
import subprocess

import fakes
import lab
from lab import FAILED, OK
from privileges import needs_root
from sets import release

FLAGS = "fpu fsgsbase smep smap"
BOOTS = "echo '0.000 info timer: counter 2 kHz'; echo '0.001 error boot: no boot configuration'"
EMULATED = "nodes are emulated here: "

# Without its capabilities root is refused by the mode of a file, like anyone else.
ON_MACHINE = """
set -e
cd "$1"
shift
mount --bind cpuinfo /proc/cpuinfo
mount --bind meltdown /sys/devices/system/cpu/vulnerabilities/meltdown
for name in null urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mount --rbind dev /dev
exec setpriv --bounding-set=-dac_override --inh-caps=-dac_override "$@"
"""

# The probe is the only start of QEMU that has no name.
QEMU = """#!/bin/sh
case "$*" in *-name*) echo "$*" >{place}/node; exec {fake} "$@";; esac
echo "$*" >>{place}/probes
. {place}/probe
"""


@release
@needs_root
class Accel(lab.TestCase):
    BESIDE_OTHERS = True
    prefix = []

    def setUp(self):
        self.place = self.folder()
        self.directory = os.path.join(self.place, "c")
        os.mkdir(os.path.join(self.place, "dev"))
        self.write("qemu", QEMU.format(place=self.place, fake=fakes.FAKE_QEMU), 0o755)
        self.write("meltdown", "Not affected\n")
        self.write("dev/kvm", "")
        self.write("probe", BOOTS)
        self.write("probes", "")
        self.set_flags(f"{FLAGS} vmx")
        self.addCleanup(lab.eidolon, "stop", self.directory)

    def write(self, name, text, mode=0o644):
        with open(os.path.join(self.place, name), "w") as file:
            file.write(text)
        os.chmod(os.path.join(self.place, name), mode)

    def read(self, name):
        with open(os.path.join(self.place, name)) as file:
            return file.read()

    def set_flags(self, flags):
        self.write("cpuinfo", f"processor\t: 0\nflags\t\t: {flags}\nbugs\t\t:\n")

    def command(self, *words, status=OK):
        """It must end so, and print nothing for scripts; returns its standard error."""
        result = subprocess.run(
            ["unshare", "-m", "sh", "-c", ON_MACHINE, "sh", self.place, *self.prefix, lab.EIDOLON,
             *words],
            env={**os.environ, **lab.UNBORN, "EIDOLON_QEMU": os.path.join(self.place, "qemu")},
            capture_output=True,
            text=True,
        )
        self.assertExit(result, status)
        self.assertEqual(result.stdout, "")
        return result.stderr

    def create(self, *options):
        return self.command("create", self.directory, "--nodes", "1", *options)

    def start(self, accel):
        """Start the node, see that it has `accel`, and stop it. Returns what was printed."""
        printed = self.command("node", "start", self.directory, "1")
        self.assertIn(f" -accel {accel} ", self.read("node"))
        self.assertExit(lab.eidolon("stop", self.directory), OK)
        return printed

    def test_default_is_kvm_where_it_works_and_nothing_is_warned_of(self):
        self.assertNotIn(EMULATED, self.create())
        for flag in ("vmx", "svm"):
            self.set_flags(f"{FLAGS} {flag}")
            self.assertEqual(self.start("kvm"), "")

    def test_cluster_without_the_setting_stays_emulated(self):
        """As those of earlier releases are."""
        self.assertNotIn(EMULATED, self.create("--accel", "tcg"))
        self.assertNotIn("accel", self.read("c/cluster"))
        self.assertIn("SETcc", self.start("tcg"))
        self.assertEqual(self.read("probes"), "")

    def test_kvm_that_is_asked_for_is_not_probed(self):
        self.create("--accel", "kvm")
        self.start("kvm")
        self.assertEqual(self.read("probes"), "")

    def test_kvm_that_is_asked_for_and_absent_is_refused_with_the_cause(self):
        create = "create", self.directory, "--accel", "kvm"
        os.unlink(os.path.join(self.place, "dev", "kvm"))
        self.assertIn("there is no /dev/kvm", self.command(*create, status=FAILED))
        self.write("dev/kvm", "")
        self.set_flags(FLAGS)
        self.assertIn("neither VMX nor SVM", self.command(*create, status=FAILED))
        self.assertFalse(os.path.exists(self.directory))

    def test_processor_without_virtualization_is_not_probed(self):
        self.set_flags(f"{FLAGS} svm_lock")
        self.assertRegex(self.create(), f"{EMULATED}.*neither VMX nor SVM.*firmware")
        self.assertNotIn(EMULATED, self.start("tcg"))
        self.assertEqual(self.read("probes"), "")

    def test_missing_device_names_the_module(self):
        os.unlink(os.path.join(self.place, "dev", "kvm"))
        self.assertRegex(self.create(), f"{EMULATED}there is no /dev/kvm.*modprobe kvm_intel")
        self.set_flags(f"{FLAGS} svm")
        self.assertIn("modprobe kvm_amd", self.start("tcg"))

    def test_missing_permission_names_the_group_and_the_advice_works(self):
        self.write("dev/kvm", "", 0)
        self.assertRegex(self.create(), f"{EMULATED}/dev/kvm: Permission denied.*group kvm")
        self.assertIn("group kvm", self.start("tcg"))
        self.write("dev/kvm", "")
        self.start("kvm")

    def test_failure_of_qemu_is_quoted(self):
        self.create()
        for probe, words in (
            ("echo 'qemu: failed to initialize kvm: Device busy' >&2", "qemu: .*Device busy"),
            ("printf 'KVM internal error. 1\\nEAX=0\\n' >&2; exec sleep 600", "KVM internal.* 1"),
        ):
            self.write("probe", probe)
            self.assertRegex(self.start("tcg"), f"does not start under KVM: {words}\n")

    def test_probe_that_timed_out_is_not_remembered(self):
        self.write("probe", "exec sleep 600")
        self.create()
        self.assertIn("tried again", self.start("tcg"))
        self.write("probe", BOOTS)
        self.start("kvm")

    def test_processor_that_lacks_what_programs_need_gets_no_kvm(self):
        self.set_flags("fpu vmx smep smapper")
        self.create()
        self.assertIn("processor lacks fsgsbase, smap\n", self.start("tcg"))

    def test_processor_with_meltdown_gets_kvm_only_if_asked_and_with_a_warning(self):
        self.write("meltdown", "Mitigation: PTI\n")
        self.assertRegex(self.create(), f"{EMULATED}.*Meltdown.*--accel kvm")
        self.start("tcg")
        self.directory += "2"
        self.assertRegex(self.create("--accel", "kvm"), "warning: .*Meltdown")
        self.assertRegex(self.start("kvm"), "warning: .*Meltdown")

    def test_probe_has_the_machine_of_the_node(self):
        self.set_flags(f"{FLAGS} vmx avx2 fma f16c bmi1 bmi2 movbe abm")
        self.create("--cpu", "x86-64-v3", "--cores", "2")
        self.start("kvm")
        machine = self.read("probes").partition("-no-reboot")[0]
        self.assertIn("+avx2", machine)
        unnamed = re.sub(r"-name \S+ ", "", self.read("node"))
        self.assertEqual(machine, unnamed.partition("-initrd")[0])

    def test_real_probe_needs_only_the_firmware_of_the_build(self):
        """Our QEMU runs in its own place, but emulates; SeaBIOS is hidden."""
        self.write("real", "")
        self.write("qemu", f'#!/bin/bash\necho "$*" >{self.place}/node\n'
                           f'exec {self.place}/real "${{@/#kvm/tcg}}"\n', 0o755)
        self.prefix = ["sh", "-ec", 'mount --bind "$0" real; mount --bind qemu "$0"; '
                       'mount -t tmpfs none /usr/share/seabios; EIDOLON_QEMU= exec "$@"', lab.QEMU]
        self.create()
        self.assertEqual(self.start("kvm"), "")
