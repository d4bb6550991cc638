"""Boot media whose GRUB leaves the machine in a state that some firmware does."""

import pathlib
import subprocess

from lab import ROOT

MODULES = "normal multiboot2 iso9660 memrw setpci wrmsr mmap acpi"


def make_iso(cluster, commands="", kernel=f"{ROOT}/build/kernel.elf", files=()):
    """For node 1, by BIOS. `commands` run just before the kernel. Returns the path."""
    iso, script = f"{cluster.directory}.iso", pathlib.Path(f"{cluster.directory}.cfg")
    script.write_text(f"multiboot2 /kernel\nmodule2 /conf\n{commands}\nboot\n")
    subprocess.run(["grub-mkrescue", "-d", "/usr/lib/grub/i386-pc", "--locales=", "--fonts=",
                    "--themes=", f"--install-modules={MODULES}", "-o", iso, f"/kernel={kernel}",
                    f"/conf={cluster.directory}/node1/boot.conf", f"/boot/grub/grub.cfg={script}",
                    *(f"/{file.name}={file}" for file in files)],
                   check=True, capture_output=True)
    return iso
