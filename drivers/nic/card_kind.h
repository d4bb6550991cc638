/* The NIC driver interface below drivers/nic/card.c, like Linux's net_device_ops; see card.h. A
 * driver runs one NIC at a time, in promiscuous mode, as the world has its own MAC address. */
#ifndef EIDOLON_DRIVERS_CARD_KIND_H
#define EIDOLON_DRIVERS_CARD_KIND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

struct card_kind {
    const char *name;

    /* The number of matching PCI devices. */
    unsigned (*count)(void);
    /* Start or restart the n-th NIC (from 0). Logs the reason for a failure. */
    enum status (*start)(unsigned n);
    /* Stop the NIC. It does no DMA after this returns. */
    void (*stop)(void);
    /* The MAC address (6 bytes) and link state. If the NIC reports none: zeros, and up. */
    void (*address)(uint8_t *mac);
    bool (*has_link)(void);

    unsigned (*mtu)(void);
    bool (*poll)(void (*received)(uint8_t *frame, size_t bytes));
    uint8_t *(*place)(void);
    void (*commit)(size_t bytes);
    void (*flush)(void);
};

/* The restart reason when a NIC reset fails. */
static const char card_stays_broken[] =
    "the network card cannot be set up again after a reset; if this comes back, give the node "
    "another one";

extern const struct card_kind virtio_net_kind, intel_kind;

#endif
