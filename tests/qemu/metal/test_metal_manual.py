"""The life of three unlike machines, by the commands of docs/bare-metal.md."""

import contextlib
import itertools
import pathlib
from concurrent import futures

import conversations
import kernel_variants
import lab
import metal
import transcript
from sets import release

PAGE = pathlib.Path(lab.ROOT, "docs/bare-metal.md")
SHOWN_ON_SCREEN = ("192.168.1.200", "7K3M-9QXD-2HTB-VW4R")
FIRST = {"192.168.1.101": dict(firmware="bios", disk="sata", nic="e1000e"),
         "192.168.1.102": dict(firmware="uefi", disk="nvme", nic="igb"),
         "192.168.1.103": dict(firmware="bios", disk="scsi", nic="virtio-net-pci")}
SPARE = {"192.168.1.111": dict(firmware="uefi", disk="sata", nic="virtio-net-pci"),
         "192.168.1.112": dict(firmware="bios", disk="nvme", nic="e1000"),
         "192.168.1.113": dict(firmware="bios", disk="virtio", nic="igb")}


@release
class Manual(metal.TestCase):
    LONG = True

    def follow(self, verb, *more, replace=(), statuses=(lab.OK,)):
        """Run the page's command for `verb`, with some words replaced and `more` appended."""
        (command, shown), = (step for step in transcript.commands(PAGE.read_text())
                             if step[0].split()[1] == verb)
        words = [dict(replace).get(word, word) for word in command.split()[1:]]
        result = lab.eidolon(*words, *more, timeout_s=900)
        output = result.stderr + result.stdout
        self.assertIn(result.returncode, statuses, output)
        self.assertTrue(result.returncode != lab.OK or transcript.matches(shown, output), output)
        return output

    def deploy(self, name, host, machine):
        machine.power_on(f"{self.place}/eidolon.iso")
        screen = dict(zip(SHOWN_ON_SCREEN, machine.wait_log(metal.INSTALLER).groups()))
        # A busy host stalls the machine, which is a warning.
        self.follow("check", "--duration", "1", replace=screen, statuses=[lab.OK, lab.DEGRADED])
        self.follow("deploy", replace={**screen, "plant": name, "192.168.1.101": host})

    def build_cluster(self, name, hardware):
        for host, devices in hardware.items():
            self.deploy(name, host, self.machine(**devices))
        self.follow("start", replace={"plant": name})
        self.follow("shell", replace={"plant": name})
        cluster = lab.Cluster(f"{self.place}/{name}")
        cluster.wait_ok()
        return cluster

    def connect_by_ssh(self):
        """Returns a function that checks the next answer of a counter, on one connection."""
        thread = self.enterContext(futures.ThreadPoolExecutor(1))
        ask, numbers = conversations.ssh(self, self.plant), itertools.count(1)
        return lambda: thread.submit(ask, next(numbers)).result(lab.DEADLINE_S)

    def unplug_leader(self):
        leader = self.plant.wait_host()
        self.machines[leader - 1].pull_plug()
        self.converse()
        return list(FIRST)[leader - 1], self.machines[leader - 1]

    def assert_all_run(self, kernel):
        self.plant.wait_ok(metal.BOOT_S)
        self.assertEqual([node["kernel"]["hash"] for node in self.plant.status()["nodes"]],
                         3 * [kernel_variants.hash_of(kernel)])
        self.converse()

    def test_ssh_outlasts_faults_and_upgrades_and_the_backup_restores_elsewhere(self):
        self.enterContext(contextlib.chdir(self.place))
        self.serve_dhcp()
        self.follow("create")
        self.follow("image")
        self.plant = self.build_cluster("plant", FIRST)
        self.plant.command("shell", "--", "sh", "-c", "head -c 4000000 /dev/urandom >/kept; httpd")
        look = ("shell", "--", "sh", "-c", "md5sum /kept && pidof httpd")
        before = self.plant.command(*look)
        self.converse = self.connect_by_ssh()
        self.converse()

        _, machine = self.unplug_leader()
        machine.power_on()
        self.assert_all_run(kernel_variants.KERNEL)

        host, machine = self.unplug_leader()
        machine.replace_disk()
        self.deploy("plant", host, machine)
        self.assert_all_run(kernel_variants.KERNEL)

        good = kernel_variants.good(self.place)
        self.follow("upgrade", "--to", good)
        self.assert_all_run(good)

        told = self.follow("upgrade", "--to", kernel_variants.hanging(self.place),
                           statuses=[lab.FAILED])
        self.assertIn("fell back to its previous kernel", told)
        self.assert_all_run(good)

        pathlib.Path(self.place, "phrase").write_text("words for this test\n")
        self.follow("backup")
        self.converse()
        for machine in self.machines:
            machine.pull_plug()
        self.follow("restore")
        self.assertEqual(self.build_cluster("spare", SPARE).command(*look), before)
