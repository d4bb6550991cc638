#include "drivers/net/udp_port.h"

#include <string.h>

#include "lwip/udp.h"

static struct udp_pcb *socket;
static void (*reported)(const uint8_t from[4], uint16_t port, const uint8_t *bytes, size_t count);

static void receive(void *context, struct udp_pcb *pcb, struct pbuf *packet, const ip_addr_t *from,
                    uint16_t port)
{
    (void)context;
    (void)pcb;
    uint8_t address[4], bytes[UDP_PORT_BYTES_MAX];
    size_t count = pbuf_copy_partial(packet, bytes, sizeof bytes, 0);
    pbuf_free(packet);
    memcpy(address, from, sizeof address);
    reported(address, port, bytes, count);
}

bool udp_port_open(void (*received)(const uint8_t from[4], uint16_t port, const uint8_t *bytes,
                                    size_t count))
{
    reported = received;
    socket = udp_new();
    if (socket == NULL || udp_bind(socket, IP_ADDR_ANY, 0) != ERR_OK) {
        return false;
    }
    udp_recv(socket, receive, NULL);
    return true;
}

void udp_port_send(const uint8_t to[4], uint16_t port, const uint8_t *bytes, size_t count)
{
    struct pbuf *packet = pbuf_alloc(PBUF_TRANSPORT, (u16_t)count, PBUF_RAM);
    if (packet == NULL) {
        return;
    }
    ip_addr_t address;
    memcpy(&address, to, 4);
    if (pbuf_take(packet, bytes, (u16_t)count) == ERR_OK) {
        (void)udp_sendto(socket, packet, &address, port);
    }
    pbuf_free(packet);
}
