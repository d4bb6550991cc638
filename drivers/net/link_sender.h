/* The sending half of a link: a ring of unacknowledged bytes, to which lwIP's segments refer.
 *
 * The links of a node divide LINK_SEND_MEMORY_BYTES and lwIP's segments, so a peer that
 * acknowledges nothing takes nothing from the others. Used by drivers/net/links.c. */
#ifndef EIDOLON_DRIVERS_LINK_SENDER_H
#define EIDOLON_DRIVERS_LINK_SENDER_H

#include <stddef.h>
#include <stdint.h>

#include "drivers/net/link_window.h"

struct tcp_pcb;

struct link_sender {
    unsigned slot, lane;
    uint8_t *ring;
    size_t ring_bytes, head;
    struct link_window window;
    enum { LINK_INTACT, LINK_FIRST_LOSS, LINK_REPAIRING } recovery;
    uint32_t ssthresh;      /* as the first loss has set it */
    uint64_t recovery_end;  /* position in the stream up to which a recovery repairs losses */
    uint64_t slow_start_ns; /* when the last timeout is forgotten; UINT64_MAX: there is none */
};

/* Take a share of the memory, or return it after a reset. Do it for both lanes of a peer together.
 * Other links may pause for a round trip, while their rings change size. */
void link_sender_attach(struct link_sender *sender, unsigned lane);
void link_sender_detach(struct link_sender *sender);
/* Prepare for a new connection. The former one must have been aborted. */
void link_sender_reset(struct link_sender *sender);
/* Bytes that link_sender_write would take now. */
size_t link_sender_room(const struct link_sender *sender, const struct tcp_pcb *tcp);
/* Queue a copy of `data`, at most link_sender_room bytes. Returns how many bytes were queued:
 * fewer only if lwIP is out of memory. */
size_t link_sender_write(struct link_sender *sender, struct tcp_pcb *tcp, const uint8_t *data,
                         size_t bytes);
/* Continue a recovery from losses. From lwIP's `sent` callback, before lwIP sends more. */
void link_sender_acknowledged(struct link_sender *sender, struct tcp_pcb *tcp);
/* Account for the acknowledgements that have arrived. Not from lwIP's callbacks. */
void link_sender_poll(struct link_sender *sender, struct tcp_pcb *tcp, uint64_t now_ns);

#endif
