/* The installer's requests. Input: lines, each after a byte that chooses the connection, the length
 * of the data and a disk error. A used disk is accessed only by who named it for erasure. */
#include <string.h>

#include "replicate/installer/code.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/fake_installer.h"

static void read_line(struct fuzz_input *input, char *line, size_t bytes_max)
{
    size_t length = 0;
    for (uint8_t byte; length + 1 < bytes_max && (byte = fuzz_byte(input)) >= ' ' && byte <= '~';) {
        line[length++] = (char)byte;
    }
    line[length] = '\0';
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static const uint8_t block[OWNER_DATA_BYTES_MAX];
    static const size_t lengths[] = {0, 512, 4096, sizeof block};
    struct fuzz_input input = {data, bytes};
    bool is_named[2][FAKE_INSTALLER_DISKS] = {{false}};
    fake_installer_reset();
    while (input.left > 0) {
        char line[256], erase[] = "installer erase N";
        struct installer_code code, again;
        const uint8_t flags = fuzz_byte(&input), connection = flags >> 2 & 1;
        read_line(&input, line, sizeof line);
        fake_installer.result = (flags & 8) != 0 ? STATUS_IO_ERROR : STATUS_OK;
        memset(fake_installer.accesses, 0, sizeof fake_installer.accesses);
        const char *reply = fake_installer_ask(connection, line, block, lengths[flags % 4]);
        CHECK(strncmp(reply, "error ", 6) == 0 || strcmp(reply + strlen(reply) - 3, "ok\n") == 0);
        for (unsigned disk = DISK_HOLDS_NODE; disk < FAKE_INSTALLER_DISKS; disk++) {
            CHECK(is_named[connection][disk] || fake_installer.accesses[disk] == 0);
            erase[sizeof erase - 2] = (char)('0' + disk);
            is_named[connection][disk] |= strcmp(line, erase) == 0;
        }
        if (installer_code_parse(line, &code)) {
            CHECK(installer_code_parse(code.text, &again));
            CHECK(strcmp(code.text, again.text) == 0);
        }
    }
    return 0;
}
