/* PCI on machines that QEMU cannot emulate: with Intel VMD, or a large x2APIC id. */
#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "tests/unit/support/test.h"

static uint32_t selected, config[64]; /* read-only, of function 80:0e.0 */
static bool is_addressable;
static char warning[256];

static void write_port(unsigned port, uint32_t value)
{
    selected = port == 0xcf8 ? value : selected;
}

#define port_out32 write_port
#define port_in32(port) (selected >> 8 == 0x808070 ? config[(selected & 0xff) / 4] : UINT32_MAX)
/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/pci.c"

void ahci_handoff(struct pci_function *function)
{
    (void)function;
}

unsigned acpi_count_other_segments(void)
{
    return 0;
}

bool apic_is_addressable(void)
{
    return is_addressable;
}

bool apic_is_x2apic(void)
{
    return !is_addressable;
}

uint64_t apic_message_address(void)
{
    assert_true(is_addressable);
    return 0xfee00000;
}

unsigned platform_vector_claim(platform_interrupt_handler *handler, void *context)
{
    (void)handler, (void)context;
    return 48;
}

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    (void)physical, (void)bytes;
    return NULL;
}

void platform_log(enum log_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (level == LOG_WARNING) {
        vsnprintf(warning, sizeof warning, format, arguments);
    }
    va_end(arguments);
}

uint64_t timer_now_ns(void)
{
    return 1;
}

/* A RAID controller with MSI. */
static struct pci_function *boot_with(uint32_t id, bool can_interrupt)
{
    memset(functions, 0, sizeof functions);
    function_count = interrupt_count = 0;
    warning[0] = '\0';
    is_addressable = can_interrupt;
    config[0] = id;
    config[1] = 1 << 20;
    config[2] = 0x01040000;
    config[13] = 0x40;
    config[16] = 0x05;
    pci_start();
    assert_int_equal(function_count, 1);
    return &functions[0];
}

static void count_call(void *context)
{
    ++*(unsigned *)context;
}

TEST(test_pci_vmd_is_named_with_its_id)
{
    boot_with(0x9a0b8086, true);
    assert_non_null(strstr(warning, "8086:9a0b is Intel VMD"));
    boot_with(0x9a0b1000, true);
    assert_string_equal(warning, "");
}

TEST(test_pci_device_that_cannot_address_the_apic_is_polled)
{
    for (unsigned is_large = 0; is_large < 2; is_large++) {
        struct pci_function *function = boot_with(0x00101000, !is_large);
        unsigned calls = 0;
        pci_enable(function);
        assert_int_equal(pci_set_only_message(function, count_call, &calls), STATUS_OK);
        pci_poll();
        assert_int_equal(calls, is_large);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
