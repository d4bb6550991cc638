#include "objects/network/filter.h"

#include <lwip/pbuf.h>

size_t filter_packet(const void *owner, struct pbuf *packet, size_t offset, const uint8_t *head,
                     unsigned link)
{
    struct pbuf *whole = packet->next == NULL ? packet : pbuf_clone(PBUF_RAW, PBUF_RAM, packet);
    if (whole == NULL)
        return 0;
    const struct filter_input filter_input = {(const uint8_t *)whole->payload + offset,
                                              whole->len - offset, head, link};
    size_t kept = filter_ask_owner(owner, &filter_input);
    if (whole != packet)
        (void)pbuf_free(whole);
    return kept;
}
