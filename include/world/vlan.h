/* A world's second IPv4 address, on an IEEE 802.1Q VLAN (docs/networking.md).
 *
 * The owner sets it in the boot module (boot_network.h), and the node copies it to the ABI page.
 * Frames in the world's rings have no tag: one belongs to the VLAN if its sender's address is in
 * the VLAN's subnet. The node enforces that in both directions (drivers/net/world_vlan.h). */
#ifndef EIDOLON_VLAN_H
#define EIDOLON_VLAN_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#define VLAN_ID_MAX 4094u

/* Zeros: there is none. */
struct vlan {
    uint16_t id; /* 1..VLAN_ID_MAX */
    uint8_t prefix_bits;
    uint8_t reserved;
    uint8_t address[4];
};

static_assert(sizeof(struct vlan) == 8, "layout of the boot module and the ABI page");

/* For printf: ID:ADDRESS/PREFIX, as in options, files and a node's status. */
#define VLAN_TEXT_BYTES 32
#define VLAN_FORMAT "%u:%u.%u.%u.%u/%u"
#define VLAN_FORMAT_ARGUMENTS(vlan)                                                             \
    (vlan)->id, (vlan)->address[0], (vlan)->address[1], (vlan)->address[2], (vlan)->address[3], \
        (vlan)->prefix_bits

/* These three return host byte order. */
static inline uint32_t vlan_number_of(const uint8_t address[4])
{
    return (uint32_t)address[0] << 24 | (uint32_t)address[1] << 16 | (uint32_t)address[2] << 8 |
           address[3];
}

static inline uint32_t vlan_netmask(const struct vlan *vlan)
{
    return vlan->prefix_bits < 32 ? ~(UINT32_MAX >> vlan->prefix_bits) : UINT32_MAX;
}

static inline uint32_t vlan_broadcast(const struct vlan *vlan)
{
    return vlan_number_of(vlan->address) | ~vlan_netmask(vlan);
}

static inline bool vlan_subnet_has(const struct vlan *vlan, const uint8_t address[4])
{
    return vlan->id != 0 && (vlan_number_of(address) | ~vlan_netmask(vlan)) == vlan_broadcast(vlan);
}

#endif
