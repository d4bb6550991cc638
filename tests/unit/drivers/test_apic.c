/* The processor's interrupt controller (drivers/apic.c) works, however firmware hands the processor
 * over. The test is the processor: it allows the changes of mode that the Intel SDM allows (volume 3,
 * "x2APIC State Transitions"). */
#include <string.h>

#include "drivers/processor.h"
#include "tests/unit/support/test.h"

static uint64_t processor_read(uint32_t number);
static void processor_write(uint32_t number, uint64_t value);
static struct cpuid_result processor_tells(uint32_t leaf, uint32_t subleaf);

static void ignore_port(uint16_t port, uint8_t value)
{
    (void)port;
    (void)value;
}

#define processor_is_virtual() false
#define read_msr processor_read
#define write_msr processor_write
#define cpuid processor_tells
#define port_out8 ignore_port
#include "drivers/apic.c" /* NOLINT(bugprone-suspicious-include): metal code is in no host library */

/* -- the processor -- */

enum { MODES = BASE_ON | BASE_BY_MSR, MODE_OFF = 0, MODE_USUAL = BASE_ON, MODE_X2 = MODES };

static uint64_t mode, x2apic_id;
static bool locked;
static uint8_t registers[LOCAL_BYTES], io_registers[IO_BYTES];
static uint64_t x2apic_registers[0x40];

static uint64_t processor_read(uint32_t number)
{
    switch (number) {
    case 0x1b:
        return 0xfee00100 | mode;
    case 0x802:
        assert_int_equal(mode, MODE_X2);
        return x2apic_id;
    case 0x10a:
        return locked ? 1 << 21 : 0;
    case 0xbd:
        assert_true(locked); /* there is none elsewhere */
        return 1;
    default:
        fail_msg("the processor has no register %#x", number);
        return 0;
    }
}

static void processor_write(uint32_t number, uint64_t value)
{
    if (mode == MODE_X2 && number >= 0x800) {
        x2apic_registers[number - 0x800] = value;
        return;
    }
    assert_int_equal(number, 0x1b);
    assert_int_equal(value & ~(uint64_t)MODES, 0xfee00100);
    uint64_t wanted = value & MODES;
    bool allowed = mode == MODE_X2 ? !locked && wanted != MODE_USUAL : wanted != MODE_X2;
    assert_true(allowed);
    if (mode == MODE_OFF && wanted != MODE_OFF) {
        memset(registers, 0, sizeof registers); /* as after a reset */
    }
    mode = wanted;
}

static struct cpuid_result processor_tells(uint32_t leaf, uint32_t subleaf)
{
    assert_int_equal(leaf, 7);
    assert_int_equal(subleaf, 0);
    return (struct cpuid_result){.edx = locked ? 1 << 29 : 0};
}

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    assert_int_equal(bytes, 4096);
    return physical == 0xfee00000 ? registers : io_registers;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level, (void)format;
}

static void hand_over(uint64_t in_mode, bool is_kept_there)
{
    mode = in_mode;
    x2apic_id = 6;
    locked = is_kept_there;
    memset(registers, 0, sizeof registers);
}

/* -- tests -- */

static bool is_enabled(void)
{
    uint32_t spurious;
    memcpy(&spurious, registers + 0xf0, sizeof spurious);
    return mode == MODE_USUAL && spurious == (0x100 | 255);
}

TEST(test_apic_works_in_the_usual_mode)
{
    hand_over(MODE_USUAL, false);
    apic_start();
    assert_true(is_enabled());
}

TEST(test_apic_handed_over_in_x2apic_mode_works)
{
    hand_over(MODE_X2, false);
    apic_start();
    assert_true(is_enabled());
}

TEST(test_apic_that_is_locked_in_x2apic_mode_uses_msrs)
{
    hand_over(MODE_X2, true);
    apic_start();
    apic_timer_arm(1234);
    assert_true(apic_is_x2apic());
    assert_int_equal(x2apic_registers[0x0f], 0x100 | 255);
    assert_int_equal(x2apic_registers[0x38], 1234);
    assert_int_equal(apic_message_address(), 0xfee06000);
}

TEST(test_apic_id_above_254_is_never_a_destination)
{
    static const uint8_t untouched[IO_BYTES];
    for (uint64_t id = 255; id <= 256; id++) {
        hand_over(MODE_X2, false);
        x2apic_id = id;
        apic_start();
        apic_route_legacy(3, 48);
        assert_false(apic_is_addressable());
        assert_memory_equal(io_registers, untouched, IO_BYTES);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
