/* What the files of IPv6 share: link.c has addresses and time, admission.c what may come in. */
#ifndef OBJECTS_NETWORK_IPV6_LINK_H
#define OBJECTS_NETWORK_IPV6_LINK_H

#include <stdint.h>

struct netif;

/* Something came that may need ticks. Lifetimes that it tells count from now. */
void link_note_news(struct netif *interface);

/* A router's advertisement has been taken in. */
void link_note_advertisement(struct netif *interface);

/* What is left now of a lifetime of lwIP's, which lags behind; 1 at least, if it was. */
uint32_t link_seconds_left(uint32_t seconds);

#endif
