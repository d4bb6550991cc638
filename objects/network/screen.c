#include "objects/network/screen.h"

#include <lwip/pbuf.h>

size_t screen_packet(const void *owner, struct pbuf *packet, size_t offset, const uint8_t *head,
                     unsigned link)
{
    struct pbuf *whole = packet->next == NULL ? packet : pbuf_clone(PBUF_RAW, PBUF_RAM, packet);
    if (whole == NULL)
        return 0;
    const struct screened screened = {(const uint8_t *)whole->payload + offset, whole->len - offset,
                                      head, link};
    size_t kept = screen_ask_owner(owner, &screened);
    if (whole != packet)
        (void)pbuf_free(whole);
    return kept;
}
