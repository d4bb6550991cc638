"""What a machine says of its own failure, as broken hardware does: the node says so before it restarts, and does not just vanish."""

import os
import socket

from lab import TestCase, altered_hardware, wait_until
from sets import release

UNCORRECTED = "mce 0 1 0xbd00000000000134 0x5 0x1000 0x86\n"  # processor, bank, its status, the processor's status, address, what that means


@release
class MachineCheck(TestCase):
    def fail_machine(self, command, words):
        monitor = os.path.join(self.folder(), "monitor")
        hardware = altered_hardware(("\n-display\nnone\n", f"\n-display\nnone\n-monitor\nunix:{monitor},server=on,wait=off\n"))
        cluster = self.cluster(nodes=1, environment=hardware)
        cluster.wait_ok()
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(monitor)
            connection.sendall(command.encode())
            wait_until(lambda: "last words of the previous boot" in cluster.log(1), "the node tells why it has restarted")
        self.assertRegex(cluster.log(1), "last words of the previous boot: .*failure of this machine")
        self.assertRegex(cluster.log(1), words)

    def test_machine_check_is_told_by_the_next_boot(self):
        self.fail_machine(UNCORRECTED, "uncorrected error in bank 1, status 0xbd00000000000134")

    def test_machine_check_as_an_interrupt_is_told_by_the_next_boot(self):
        """Boards report failures of memory and buses by an NMI, and so does the button that many have for it."""
        self.fail_machine("nmi\n", "an NMI|while the world ran")
