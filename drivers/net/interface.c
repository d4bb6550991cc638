#include "drivers/net/interface.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/node_macs.h"
#include "drivers/nic/card.h"
#include "include/check.h"

#include "lwip/etharp.h"
#include "netif/ethernet.h"

static err_t set_up(struct netif *interface)
{
    interface->name[0] = 'e';
    interface->name[1] = 'n';
    interface->mtu = (u16_t)card_mtu();
    interface->hwaddr_len = ETHERNET_ADDRESS_BYTES;
    memcpy(interface->hwaddr, node_macs_own(), ETHERNET_ADDRESS_BYTES);
    interface->flags =
        NETIF_FLAG_BROADCAST | NETIF_FLAG_ETHARP | NETIF_FLAG_ETHERNET | NETIF_FLAG_LINK_UP;
    interface->output = etharp_output;
    interface->linkoutput = interface_transmit;
    return ERR_OK;
}

void interface_add(struct netif *interface, const uint8_t address[4], const uint8_t netmask[4],
                   const uint8_t gateway[4])
{
    ip4_addr_t own, mask, router;
    memcpy(&own, address, sizeof own);
    memcpy(&mask, netmask, sizeof mask);
    memcpy(&router, gateway, sizeof router);
    const struct netif *added =
        netif_add(interface, &own, &mask, &router, NULL, set_up, ethernet_input);
    CHECK(added != NULL);
    if (netif_default == NULL) {
        netif_set_default(interface);
    }
}

void interface_receive(struct netif *interface, const uint8_t *frame, size_t bytes)
{
    struct pbuf *packet = pbuf_alloc(PBUF_RAW, (u16_t)bytes, PBUF_POOL);
    if (packet == NULL) {
        return;
    }
    if (pbuf_take(packet, frame, (u16_t)bytes) != ERR_OK ||
        interface->input(packet, interface) != ERR_OK) {
        pbuf_free(packet);
    }
}

err_t interface_transmit(struct netif *interface, struct pbuf *packet)
{
    (void)interface;
    if (packet->tot_len < NET_FRAME_BYTES_MIN ||
        packet->tot_len > ETHERNET_HEADER_BYTES + card_mtu()) {
        return ERR_ARG;
    }
    uint8_t *frame = card_place();
    if (frame == NULL) {
        return ERR_MEM;
    }
    size_t bytes = pbuf_copy_partial(packet, frame, packet->tot_len, 0);
    if (bytes < ETHERNET_FRAME_BYTES_MIN) {
        memset(frame + bytes, 0, ETHERNET_FRAME_BYTES_MIN - bytes);
        bytes = ETHERNET_FRAME_BYTES_MIN;
    }
    card_commit(bytes);
    return ERR_OK;
}
