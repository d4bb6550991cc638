#include "tests/unit/support/fake_installer.h"

#include <string.h>

#include "include/check.h"

struct fake_installer fake_installer;

static unsigned list_disks(struct disk_info *disks, unsigned capacity)
{
    CHECK(capacity >= FAKE_INSTALLER_DISKS);
    fake_installer.open = NULL;
    memcpy(disks, fake_installer.disks, sizeof fake_installer.disks);
    return FAKE_INSTALLER_DISKS;
}

static enum status open_disk(const struct disk_info *disk)
{
    fake_installer.open = fake_installer.result == STATUS_OK ? disk : NULL;
    return fake_installer.result;
}

static enum status count_access(void)
{
    CHECK(fake_installer.open != NULL);
    fake_installer.accesses[fake_installer.open->id]++;
    return fake_installer.result;
}

static uint8_t *find_range(uint64_t offset, size_t bytes)
{
    CHECK(offset % MACHINE_BLOCK_BYTES == 0);
    CHECK(offset < FAKE_INSTALLER_DISK_BYTES);
    CHECK(bytes > 0);
    CHECK(bytes <= FAKE_INSTALLER_DISK_BYTES - offset);
    CHECK(bytes % MACHINE_BLOCK_BYTES == 0 || offset + bytes == FAKE_INSTALLER_DISK_BYTES);
    return fake_installer.content + offset;
}

static enum status read_disk(uint64_t offset, void *buffer, size_t bytes)
{
    memcpy(buffer, find_range(offset, bytes), fake_installer.is_inert ? 0 : bytes);
    return count_access();
}

static enum status write_disk(uint64_t offset, const void *buffer, size_t bytes)
{
    memcpy(find_range(offset, bytes), buffer, fake_installer.is_inert ? 0 : bytes);
    return count_access();
}

void fake_installer_reset(void)
{
    memset(&fake_installer, 0, sizeof fake_installer);
    fake_installer.installer.platform = (struct installer_platform){
        .list = list_disks,
        .open = open_disk,
        .read = read_disk,
        .write = write_disk,
        .flush = count_access,
    };
    for (unsigned id = 0; id < FAKE_INSTALLER_DISKS; id++) {
        fake_installer.disks[id] = (struct disk_info){
            .id = id,
            .driver = "fake",
            .serial = {(char)('0' + id)},
            .bytes = FAKE_INSTALLER_DISK_BYTES,
            .sector_bytes = 512,
            .holds = id,
        };
    }
}

const char *fake_installer_ask(uint32_t connection, const char *line, const void *data,
                               size_t bytes)
{
    const struct owner_request request = {
        .ticket = (uint64_t)connection << 32 | 1, .line = line, .data = data, .data_bytes = bytes};
    return installer_execute(&fake_installer.installer, &request);
}
