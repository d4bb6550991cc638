/* PCI: finds functions, maps their register windows, delivers their interrupts as messages.
 *
 * Configuration space is reached through ports 0xCF8 and 0xCFC: 256 bytes a function, enough for everything used here. What firmware
 * left unassigned is assigned. Everything a device says about itself is range-checked. During boot, and whenever a driver begins anew with its device. */
#ifndef EIDOLON_DRIVERS_PCI_H
#define EIDOLON_DRIVERS_PCI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

enum { PCI_WINDOWS = 6 };
enum { PCI_ID_I6300ESB = 0x25ab8086 }; /* a watchdog: device and vendor */
enum pci_class { PCI_CLASS_STORAGE = 0x01, PCI_CLASS_NETWORK = 0x02 };

struct pci_function {
    uint16_t address;                    /* bus, device, function as on the bus */
    uint16_t vendor;
    uint16_t device;
    uint32_t kind;                       /* class, subclass and programming interface, a byte each */
    volatile uint8_t *windows[PCI_WINDOWS]; /* mapped memory windows; NULL: not there or not mapped yet */
    uint64_t window_bytes[PCI_WINDOWS];
    uint16_t message_capability;         /* offset of the MSI-X capability, 0: none */
    uint16_t single_capability;          /* offset of the MSI capability, 0: none */
    uint32_t messages_set;               /* a bit for each message that has a vector */
    bool has_driver;                     /* it was enabled at least once */
    bool is_enabled;
    bool is_polled; /* it has no messages, or none has arrived in x2APIC mode */
    uint64_t interrupts; /* messages that have arrived */
};

/* Any function on the bus, including bridges and those that no driver wants. */
struct pci_identity {
    uint16_t address, vendor, device;
    uint32_t kind;
    const struct pci_function *function; /* NULL: pci_find does not know it */
};

/* List the functions that a driver here could want: disks, network cards, virtio devices.
 * They and all bridges are put into D0, and the DMA of disks and NICs is stopped. The others are not
 * touched: SMM may own them. Once, after timer_start. */
void pci_start(void);

/* Find the next function from address *next on, which starts at 0 and is advanced. False: there are
 * no more. It only reads. A whole scan takes 8,192 reads, so it is not for a running node. */
bool pci_scan(unsigned *next, struct pci_identity *identity);

/* Is this Intel's Volume Management Device, which hides the NVMe disks behind it? */
bool pci_is_vmd(uint16_t vendor, uint16_t device);

/* Write " vvvv:dddd" for each function of the class that no driver has enabled, as many as fit.
 * False: there is none. */
bool pci_name_unused(enum pci_class base_class, char *text, size_t bytes);

/* The n-th function (from 0) with this vendor and device. Returned pointer is the module's and stays valid. NOT_FOUND: fewer. */
enum status pci_find(uint16_t vendor, uint16_t device, unsigned n, struct pci_function **function) MUST_CHECK;

/* The n-th function (from 0) of this class, whoever made it. As above. */
enum status pci_find_class(uint32_t kind, unsigned n, struct pci_function **function) MUST_CHECK;

/* Read configuration space; `offset` a multiple of the width. All ones behind its end. */
uint8_t pci_read8(const struct pci_function *function, unsigned offset);
uint32_t pci_read32(const struct pci_function *function, unsigned offset);

/* Offset of the next capability with `id` behind offset `after` (0: from the first); 0 if there is none. A broken list may name the same one again and
 * again: whoever walks it takes at most PCI_CAPABILITIES_MAX. */
unsigned pci_next_capability(const struct pci_function *function, uint8_t id, unsigned after);

/* Map memory window `window` (assigning it an address if it has none) so that function->windows[window] is usable.
 * INVALID: no such memory window, or larger than PCI_WINDOW_BYTES_MAX, or beyond what can be mapped.
 * NO_SPACE: the address range for unassigned windows is used up. */
enum status pci_map_window(struct pci_function *function, unsigned window) MUST_CHECK;

/* Make the function's registers reachable without allowing DMA, so that a driver can first stop the
 * firmware's queues. Their buffers are in memory that has been reused. */
void pci_enable_registers(struct pci_function *function);

/* Let the function read and write memory by itself, or no longer: then it can neither do that nor interrupt. At any time. */
void pci_enable(struct pci_function *function);
void pci_disable(struct pci_function *function);

/* Keep the function's link to the board awake: some devices hang for good when it sleeps. */
void pci_forbid_sleep(struct pci_function *function);

/* Switch message interrupts on and send message `message` to a vector of its own, handled by `handler(context)`. One that has a vector
 * already keeps vector and handler, so a driver may begin anew with its device at any time.
 * UNSUPPORTED: the function has no MSI-X.  INVALID: it has not that many messages, or its table lies outside of its window. */
enum status pci_set_message(struct pci_function *function, unsigned message, void (*handler)(void *context), void *context) MUST_CHECK;

/* The same for a device of which one message tells all: by MSI-X, else by MSI, else by polling. */
enum status pci_set_only_message(struct pci_function *function, void (*handler)(void *context), void *context) MUST_CHECK;

/* The same, but never by MSI-X. */
enum status pci_set_single_message(struct pci_function *function, void (*handler)(void *context),
                                   void *context) MUST_CHECK;

/* Write configuration space at an even offset below 256. */
void pci_write16(struct pci_function *function, unsigned offset, uint16_t value);
/* The same at any offset. */
void pci_write8(struct pci_function *function, unsigned offset, uint8_t value);

/* For a function without messages: call `handler(context)` each PCI_POLL_NS while it is enabled. A
 * function that is polled already keeps its handlers. */
void pci_set_polled(struct pci_function *function, void (*handler)(void *context), void *context);

/* The loop calls the first before it polls the drivers, and wakes by the second (UINT64_MAX: never). */
void pci_poll(void);
uint64_t pci_next_deadline_ns(void);

#endif
