#include "objects/network/fragments.h"

#include <stdint.h>

#include <lwip/opt.h>
#include <lwip/prot/ethernet.h>
#include <lwip/prot/ip.h>
#include <lwip/prot/ip4.h>
#include <lwip/prot/ip6.h>
#include <lwip/prot/udp.h>

#include "include/abi/abi.h"
#include "objects/network/heads.h"

#define PACKET_BYTES_MAX 0xffffu
#define PIECE_BYTES_MAX ((ABI_FRAME_BYTES_MAX - SIZEOF_ETH_HDR - IP_HLEN) / 8 * 8)
#define PIECE6_BYTES_MIN (IP6_MIN_MTU_LENGTH - IP6_HLEN - IP6_FRAG_HLEN) /* on the narrowest path */

bool pieces_refuse(const struct abi_frame_slot *slot)
{
    const uint8_t *packet = slot->frame + SIZEOF_ETH_HDR;
    if (slot->bytes < SIZEOF_ETH_HDR + IP_HLEN || heads_read16(slot->frame + 12) != ETHTYPE_IP)
        return false;
    unsigned place = heads_read16(packet + 6), bytes = heads_read16(packet + 2);
    if ((place & (IP_MF | IP_OFFMASK)) == 0)
        return false; /* it is whole */
    /* lwIP relies on pieces that have some bytes, and on their sum. */
    return (packet[9] != IP_PROTO_UDP && packet[9] != IP_PROTO_ICMP) || bytes <= IP_HLEN ||
           (place & IP_OFFMASK) * 8 + bytes > PACKET_BYTES_MAX;
}

unsigned fragments_count(size_t bytes, bool six)
{
    size_t most = six ? PIECE6_BYTES_MIN : PIECE_BYTES_MAX;
    return (unsigned)((bytes + UDP_HLEN + most - 1) / most);
}
