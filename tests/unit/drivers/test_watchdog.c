/* The watchdog drivers on boards that QEMU does not emulate, and with bad ACPI tables. */
#include <string.h>

#include "drivers/processor.h"
#include "tests/unit/support/test.h"

enum { PORTS = 0x400, MEMORY = 0x1000 };

static struct board {
    uint32_t ports[32], stuck[32], memory, smbus[64];
    unsigned writes;
    uint8_t table[256];
    uint32_t table_bytes;
    uint64_t now_ns;
} board;

static uint32_t board_read(uint16_t port)
{
    return board.ports[port - PORTS] | board.stuck[port - PORTS];
}

static void board_write(uint16_t port, uint32_t value)
{
    board.ports[port - PORTS] = value;
    board.writes++;
}

#define port_in8 (uint8_t) board_read
#define port_in16 (uint16_t) board_read
#define port_in32 board_read
#define port_out8 board_write
#define port_out16 board_write
#define port_out32 board_write
#include "drivers/watchdog/tco.c"      /* NOLINT(bugprone-suspicious-include) */
#include "drivers/watchdog/watchdog.c" /* NOLINT(bugprone-suspicious-include) */
#include "drivers/watchdog/wdat.c"     /* NOLINT(bugprone-suspicious-include) */

static bool is_absent(bool *flag)
{
    *flag = false;
    return false;
}

static void use_absent(void)
{
    fail_msg("%s", "an absent watchdog was used");
}

static bool start_absent(unsigned timeout_s)
{
    (void)timeout_s;
    use_absent();
    return false;
}

const struct watchdog_device watchdog_i6300esb = {
    .probe = is_absent, .start = start_absent, .feed = use_absent, .stop = use_absent};

uint64_t timer_now_ns(void)
{
    return board.now_ns;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level, (void)format;
}

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    return physical == MEMORY && bytes <= sizeof board.memory ? &board.memory : NULL;
}

uint32_t pci_read32(const struct pci_function *function, unsigned offset)
{
    return function->address == 0xfc ? board.smbus[offset / 4] : UINT32_MAX;
}

bool acpi_find_table(const char name[4], struct acpi_table *table)
{
    *table = (struct acpi_table){board.table, board.table_bytes};
    return memcmp(name, "WDAT", 4) == 0 && board.table_bytes != 0;
}

uint64_t acpi_get(const struct acpi_table *table, uint32_t offset, unsigned width)
{
    uint64_t value = 0;
    if (offset + width <= table->bytes) {
        memcpy(&value, board.table + offset, width);
    }
    return value;
}

static int set_up(void **state)
{
    (void)state;
    watchdog_stop();
    board = (struct board){0};
    return 0;
}

static void add_recent_chipset(void)
{
    board.smbus[0] = 0xa3238086;
    board.smbus[2] = 0x0c050000;
    board.smbus[0x50 / 4] = PORTS | 1;
    board.smbus[0x54 / 4] = 0x100;
    board.ports[8] = 0x1901; /* locked, halted, NMI_NOW, NO_REBOOT */
}

static void add_table(void)
{
    static const uint32_t limits[] = {700, 255, 8, 1, 4};
    static const uint32_t actions[][6] = {
        {0x0201, 0x01000801, PORTS + 30, 0, 0x55, 0xff}, /* reset: a port */
        {0x8306, 0x03082000, MEMORY, 0, 0, 0xff},        /* countdown: bits 8 to 15 */
        {0x8209, 0x03012000, MEMORY, 0, 1, 1},           /* run: bit 1 */
        {0x820b, 0x03012000, MEMORY, 0, 0, 1},
    };
    memcpy(board.table + 48, limits, sizeof limits);
    memcpy(board.table + 68, actions, sizeof actions);
    board.table_bytes = 68 + sizeof actions;
}

TEST(test_tco_of_recent_chipset_runs_and_stops, set_up)
{
    add_recent_chipset();
    watchdog_start();
    assert_string_equal(watchdog_name(), "tco");
    assert_false(watchdog_has_fired());
    assert_int_equal(board.ports[0x12], 50);
    assert_int_equal(board.ports[8], 0x1000);
    watchdog_stop();
    assert_int_equal(board.ports[8], 0x1800);
}

TEST(test_tco_that_may_not_reboot_counts_as_none, set_up)
{
    add_recent_chipset();
    board.stuck[8] = 1;
    watchdog_start();
    assert_null(watchdog_name());
    assert_true(board.ports[8] & 0x800);
}

TEST(test_wdat_is_preferred_and_preserves_other_bits, set_up)
{
    add_recent_chipset();
    add_table();
    board.memory = 0xabcdff01;
    watchdog_start();
    assert_string_equal(watchdog_name(), "wdat");
    assert_false(watchdog_has_fired());
    assert_int_equal(board.memory, 0xabcd0003 | 43 << 8);
    assert_int_equal(board.ports[30], 0x55);
    watchdog_starve(true);
    watchdog_stop();
    assert_int_equal(board.memory, 0xabcd0001 | 8 << 8);
}

TEST(test_wdat_with_a_bad_field_is_not_executed, set_up)
{
    static const uint8_t changes[][2] = {{52, 40}, {57, 9}, {60, 0},  {64, 5}, {67, 1},
                                         {68, 2},  {69, 4}, {72, 2},  {74, 8}, {75, 0},
                                         {75, 4},  {78, 1}, {100, 4}, {140, 2}};
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        add_table();
        board.table[changes[i][0]] = changes[i][1];
        watchdog_start();
        assert_null(watchdog_name());
        assert_int_equal(board.writes + board.memory, 0);
    }
}

static unsigned count_feeds_in_10_s(void)
{
    board.writes = 0;
    for (unsigned i = 0; i < 1000; i++) {
        board.now_ns += 10000000;
        watchdog_feed();
    }
    return board.writes;
}

TEST(test_watchdog_is_fed_each_second_unless_starved, set_up)
{
    add_table();
    assert_int_equal(count_feeds_in_10_s(), 0);
    watchdog_start();
    assert_int_equal(count_feeds_in_10_s(), 10);
    watchdog_starve(true);
    assert_int_equal(count_feeds_in_10_s(), 0);
    watchdog_starve(false);
    assert_int_equal(count_feeds_in_10_s(), 10);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
