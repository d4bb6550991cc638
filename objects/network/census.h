/* The use of each pool and bounded table of the network, for /proc/slabinfo. Changes nothing. */
#ifndef OBJECTS_NETWORK_CENSUS_H
#define OBJECTS_NETWORK_CENSUS_H

#include <stdbool.h>
#include <stdint.h>

struct network_census_row {
    const char *name; /* a constant without spaces */
    uint64_t used, limit;
};

/* Row `index`, counted from 0. False: there is no such row. */
bool network_census(unsigned index, struct network_census_row *row);

/* TCP's clock, in steps of 500 ms. It wraps after 2^32 steps, and only differences have a meaning. */
uint64_t network_tcp_clock_ms(void);

#endif
