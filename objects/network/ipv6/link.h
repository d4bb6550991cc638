/* The interface between link.c (addresses and timers) and admission.c (the input filter). */
#ifndef OBJECTS_NETWORK_IPV6_LINK_H
#define OBJECTS_NETWORK_IPV6_LINK_H

#include <stdint.h>

struct netif;

/* A packet has arrived that may need timers. Its lifetimes count from now. */
void link_note_news(struct netif *interface);

/* Call after lwIP has processed a router advertisement. */
void link_note_advertisement(struct netif *interface);

/* Corrects one of lwIP's lifetimes, which are aged lazily. A nonzero one stays at least 1. */
uint32_t link_seconds_left(uint32_t seconds);

#endif
