# The machine of a node.
CONFIG_Q35=y
CONFIG_HPET=y
CONFIG_VIRTIO_PCI=y
CONFIG_VIRTIO_BLK=y
CONFIG_VIRTIO_NET=y
# The other devices that the kernel has drivers for. AHCI comes with the machine.
CONFIG_NVME_PCI=y
CONFIG_E1000E_PCI_EXPRESS=y
