/* Devices for a test kernel on Bochs: its first IDE disk by PIO, and a NIC without a network. They
 * replace the drivers for SATA and virtio-net. */
#include "drivers/disk/disk_kind.h"
#include "drivers/limits.h"
#include "drivers/nic/card_kind.h"
#include "drivers/processor.h"
#include "drivers/timer.h"
#include "kernel/layout.h"
#include "kernel/memory/memory.h"

enum {
    PORT_DATA = 0x1f0,
    PORT_COUNT = 0x1f2,
    PORT_ADDRESS = 0x1f3,
    PORT_COMMAND = 0x1f7,
    ATA_BUSY = 0x80,
    ATA_READ = 0x20,
    ATA_WRITE = 0x30,
    ATA_IDENTIFY = 0xec,
    ADDRESS_IS_LBA = 0xe0000000,
    IDENTITY_SECTORS = 30,
    SECTOR_BYTES = 512,
};

extern char kernel_image_start[], kernel_image_end[];

static unsigned done_slot;
static bool is_done;

static void wait_ready(void)
{
    while ((port_in8(PORT_COMMAND) & ATA_BUSY) != 0) {
    }
}

static void run(uint8_t command, uint64_t sector, void *memory, size_t sectors)
{
    port_out8(PORT_COUNT, (uint8_t)sectors);
    for (unsigned at = 0; at < 4; at++) {
        port_out8((uint16_t)(PORT_ADDRESS + at), (uint8_t)((sector | ADDRESS_IS_LBA) >> 8 * at));
    }
    port_out8(PORT_COMMAND, command);
    for (wait_ready(); sectors-- > 0; wait_ready()) {
        size_t words = SECTOR_BYTES / 2;
        if (command == ATA_WRITE) {
            __asm__ volatile("rep outsw" : "+S"(memory), "+c"(words) : "d"(PORT_DATA) : "memory");
        } else {
            __asm__ volatile("rep insw" : "+D"(memory), "+c"(words) : "d"(PORT_DATA) : "memory");
        }
    }
}

static enum status start_disk(unsigned n, struct disk_shape *shape)
{
    static uint32_t identity[SECTOR_BYTES / 4];
    if (n > 0) {
        return STATUS_NOT_FOUND;
    }
    run(ATA_IDENTIFY, 0, identity, 1);
    *shape = (struct disk_shape){(uint64_t)identity[IDENTITY_SECTORS] * SECTOR_BYTES, 1, 65536, 0};
    return STATUS_OK;
}

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    char *memory = (char *)(KERNEL_VIRTUAL_BASE + transfer->address);
    if (memory < kernel_image_start || memory >= kernel_image_end) {
        memory = memory_direct(transfer->address);
    }
    if (transfer->bytes > 0) {
        run(transfer->command == DISK_WRITE ? ATA_WRITE : ATA_READ, transfer->offset / SECTOR_BYTES,
            memory, transfer->bytes / SECTOR_BYTES);
    }
    done_slot = slot;
    is_done = true;
    timer_arm(timer_now_ns()); /* in place of an interrupt */
}

static enum status take(unsigned *slot, enum status *outcome)
{
    if (!is_done) {
        return STATUS_EMPTY;
    }
    is_done = false;
    *slot = done_slot;
    *outcome = STATUS_OK;
    return STATUS_OK;
}

static void nothing(void)
{
}

static unsigned count(void)
{
    return 1;
}

static enum status start_card(unsigned n)
{
    (void)n;
    return STATUS_OK;
}

static bool has_link(void)
{
    return false;
}

static unsigned mtu(void)
{
    return NET_MTU_DEFAULT;
}

static bool poll(void (*received)(uint8_t *frame, size_t bytes))
{
    (void)received;
    return false;
}

const struct disk_kind ahci_kind = {
    .name = "IDE", .start = start_disk, .stop = nothing, .put = put, .take = take};
const struct card_kind virtio_net_kind = {.name = "unwired",
                                          .count = count,
                                          .start = start_card,
                                          .has_link = has_link,
                                          .mtu = mtu,
                                          .poll = poll,
                                          .flush = nothing};
