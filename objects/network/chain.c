#include "objects/network/chain.h"

#include <string.h>

#include <lwip/def.h>
#include <lwip/pbuf.h>

size_t chain_bytes(const struct pbuf *chain)
{
    size_t bytes = 0;
    for (; chain != NULL; chain = chain->next)
        bytes += chain->len;
    return bytes;
}

size_t chain_copy(const struct pbuf *chain, size_t offset, void *to, size_t bytes)
{
    size_t done = 0;
    for (; chain != NULL && offset >= chain->len; chain = chain->next)
        offset -= chain->len;
    for (; chain != NULL && done < bytes; chain = chain->next, offset = 0) {
        const size_t part = LWIP_MIN(chain->len - offset, bytes - done);
        memcpy((char *)to + done, (const char *)chain->payload + offset, part);
        done += part;
    }
    return done;
}

struct pbuf *chain_drop(struct pbuf *chain, size_t bytes)
{
    while (chain != NULL && bytes >= chain->len) {
        struct pbuf *first = chain;
        bytes -= first->len;
        chain = first->next;
        first->next = NULL;
        memset(first->payload, 0, first->len);
        (void)pbuf_free(first);
    }
    if (chain != NULL) {
        memset(chain->payload, 0, bytes);
        (void)pbuf_remove_header(chain, bytes);
    }
    return chain;
}
