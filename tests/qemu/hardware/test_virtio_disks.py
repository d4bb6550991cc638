"""A node finds its disk among virtio-scsi and virtio-blk devices, and survives its faults."""

import os
from pathlib import Path

from sets import release
from single_node import DISK, SingleNode

SCSI = "-device virtio-scsi-pci -device scsi-hd,id=ours,drive=disk"
FOREIGN = b"other data".ljust(4 << 20, b".")


@release
class VirtioDisks(SingleNode):
    def foreign_disk(self):
        self.foreign = Path(self.scratch, "foreign")
        self.foreign.write_bytes(FOREIGN)
        return f"-blockdev driver=file,node-name=foreign,filename={self.foreign}"

    def test_world_is_found_at_any_address_and_sector_size(self):
        foreign = self.foreign_disk()
        machines = (
            "-object iothread,id=io -device virtio-scsi-pci,iothread=io -device scsi-hd,drive=disk",
            f"""{foreign} -device virtio-blk-pci,drive=foreign,disable-legacy=on
                -device virtio-blk-pci,drive=disk,disable-legacy=off""",
            f"""{foreign} -blockdev driver=null-co,node-name=blank,read-zeroes=on,read-only=on
                -device virtio-scsi-pci,id=a,disable-legacy=on -device scsi-cd,bus=a.0
                -device scsi-hd,bus=a.0,drive=blank,scsi-id=1
                -device virtio-scsi-pci,id=b,disable-legacy=off,max_sectors=64,cmd_per_lun=2
                -device scsi-hd,bus=b.0,drive=foreign,scsi-id=255,lun=3
                -device scsi-hd,bus=b.0,drive=disk,scsi-id=255,lun=16383,"""
            "logical_block_size=4096,physical_block_size=4096",
        )
        for count, devices in enumerate(machines, 1):
            self.power_on(DISK, devices)
            self.assert_count(count)
        self.assertIn("disk: virtio-scsi, ", self.log())
        self.assertIn("virtio-scsi 0:1:0: it is read-only", self.log())
        self.assertTrue(self.foreign.read_bytes() == FOREIGN)

    def test_scsi_unit_attention_is_harmless_and_a_swapped_disk_is_not_written(self):
        self.power_on(DISK, f"{self.foreign_disk()} {SCSI}")
        self.assert_count(1)
        boot = self.one.node(1)["boot"]
        self.qmp("block_resize", device="disk", size=os.path.getsize(self.path("disk.img")))
        self.assert_count(2)
        self.qmp("device_add", driver="scsi-cd", lun=1, **{"scsi-id": 0})
        self.assert_count(3)
        self.assertEqual(self.one.node(1)["boot"], boot)
        self.assertNotIn("failed", self.log())

        self.qmp("device_del", id="ours")
        self.wait_log("the disk was reset or removed")
        self.qmp("device_add", driver="scsi-hd", drive="foreign", lun=0, **{"scsi-id": 0})
        self.wait_log("the disk holds data of others")
        self.qmp("blockdev-add", driver="file", filename=self.path("disk.img"),
                 **{"node-name": "again"})
        self.qmp("device_add", driver="scsi-hd", drive="again")
        self.assert_count(4)
        self.assertTrue(self.foreign.read_bytes() == FOREIGN)

    def test_scsi_failed_write_is_retried_and_a_failed_flush_is_reported(self):
        rules = Path(self.scratch, "rules")
        rules.write_text("".join(f'[inject-error]\nevent = "none"\niotype = "{kind}"\nonce = "on"\n'
                                 for kind in ("write", "flush")))
        self.power_on(rf"file=(node1/disk.img[^\n]*)\n{DISK}", rf"file=blkdebug:{rules}:\1 {SCSI}")
        self.wait_log("command 0x35 failed: response 0, status 0x02, sense b/00/06")
        self.assertNotIn("command 0x8", self.log())
        self.assert_count(1)
