#include "tests/unit/support/fake_board.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"

enum { LOOK_NS = 10000 };

struct fake_board fake_board;
jmp_buf fake_board_restarted;

static struct pci_function function;
static uint8_t window[FAKE_BOARD_WINDOW_BYTES];
static uint64_t armed_ns;
static void (*handler)(void *context);
static void *handler_context;

void fake_board_reset(void)
{
    memset(&fake_board, 0, sizeof fake_board);
    memset(&function, 0, sizeof function);
    for (unsigned i = 0; i < PCI_WINDOWS; i++) {
        function.window_bytes[i] = sizeof window;
    }
    fake_board.devices = 1;
    fake_board.now_ns = 1000000000;
    armed_ns = UINT64_MAX;
}

void fake_board_interrupt(void)
{
    handler(handler_context);
}

void *fake_board_memory(uint64_t address)
{
    return (void *)address;
}

/* -- drivers/registers.h -- */

uint32_t register_read(volatile uint8_t *of, unsigned offset)
{
    unsigned at = (unsigned)(of - window) + offset;
    if (fake_board.read != NULL) {
        fake_board.read(at);
    }
    return fake_board.registers[at / 4];
}

void register_write(volatile uint8_t *of, unsigned offset, uint32_t value)
{
    unsigned at = (unsigned)(of - window) + offset;
    uint32_t before = fake_board.registers[at / 4];
    fake_board.registers[at / 4] = value;
    if (fake_board.write != NULL) {
        fake_board.write(at, before);
    }
}

/* -- drivers/pci.h -- */

static enum status find(bool there, unsigned n, struct pci_function **found)
{
    if (!there || n >= fake_board.devices) {
        return STATUS_NOT_FOUND;
    }
    *found = &function;
    return STATUS_OK;
}

enum status pci_find(uint16_t vendor, uint16_t device, unsigned n, struct pci_function **found)
{
    (void)vendor;
    return find(device == fake_board.device, n, found);
}

enum status pci_find_class(uint32_t kind, unsigned n, struct pci_function **found)
{
    return find(kind == fake_board.kind, n, found);
}

enum status pci_map_window(struct pci_function *of, unsigned number)
{
    of->windows[number] = window;
    return STATUS_OK;
}

void pci_enable_registers(struct pci_function *of)
{
    (void)of;
}

void pci_enable(struct pci_function *enabled)
{
    (void)enabled;
    fake_board.enabled = true;
}

void pci_disable(struct pci_function *disabled)
{
    (void)disabled;
    fake_board.enabled = false;
}

void pci_forbid_sleep(struct pci_function *of)
{
    (void)of;
}

enum status pci_set_message(struct pci_function *of, unsigned message,
                            void (*called)(void *context), void *context)
{
    (void)of;
    (void)message;
    handler = called;
    handler_context = context;
    return STATUS_OK;
}

enum status pci_set_only_message(struct pci_function *of, void (*called)(void *context),
                                 void *context)
{
    return pci_set_message(of, 0, called, context);
}

/* -- drivers/timer.h, drivers/platform.h -- */

uint64_t timer_now_ns(void)
{
    fake_board.now_ns += LOOK_NS;
    return fake_board.now_ns;
}

void timer_arm(uint64_t deadline_ns)
{
    armed_ns = deadline_ns < armed_ns ? deadline_ns : armed_ns;
}

void platform_idle(void)
{
    if (fake_board.halted != NULL) {
        fake_board.halted();
    }
    if (armed_ns != UINT64_MAX && armed_ns > fake_board.now_ns) {
        fake_board.now_ns = armed_ns;
    }
    armed_ns = UINT64_MAX;
}

uint64_t platform_physical(const void *pointer)
{
    return (uintptr_t)pointer;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level;
    size_t used = strlen(fake_board.log);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(fake_board.log + used, sizeof fake_board.log - used, format, arguments);
    va_end(arguments);
    used = strlen(fake_board.log);
    snprintf(fake_board.log + used, sizeof fake_board.log - used, "\n");
}

void platform_restart(const char *sentence)
{
    platform_log(LOG_ERROR, "%s", sentence);
    longjmp(fake_board_restarted, 1);
}
