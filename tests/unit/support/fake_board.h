/* A physical machine's device, for tests of drivers that reach it through drivers/registers.h: the
 * test is the device, and answers at each access. Stands in for drivers/pci.h, drivers/registers.h,
 * drivers/timer.h and what the drivers ask of drivers/platform.h. */
#ifndef EIDOLON_TESTS_FAKE_BOARD_H
#define EIDOLON_TESTS_FAKE_BOARD_H

#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>

enum { FAKE_BOARD_WINDOW_BYTES = 0x20000 };

extern struct fake_board {
    /* The device's registers: what a read returns is looked up here behind a call of `read`, what is
     * written is stored here before a call of `write`. NULL: plain memory. */
    uint32_t registers[FAKE_BOARD_WINDOW_BYTES / 4];
    void (*read)(unsigned offset);
    void (*write)(unsigned offset, uint32_t before);
    void (*halted)(void); /* called at each halt. NULL: nothing happens */
    uint64_t now_ns;      /* 10 us more at each look; a halt moves it to the armed deadline */
    uint32_t device;      /* the device's PCI number, and ... */
    uint32_t kind;        /* ... its class */
    unsigned devices;     /* so many stand there, all the same one */
    bool enabled;         /* it may reach memory */
    char log[4096];       /* all lines, each with its newline */
} fake_board;

/* A new machine with one device, and a clock at 1 s. */
void fake_board_reset(void);

/* The device interrupts. */
void fake_board_interrupt(void);

/* What stands at a physical address that the driver told. */
void *fake_board_memory(uint64_t address);

/* Where platform_restart goes, which does not return; what it was told is the last line of `log`. */
extern jmp_buf fake_board_restarted;

#endif
