/* What the two threads of the tank controller share: the control cycle (cycle.c), and the OPC UA
 * server (server.c). Neither has code for a failover. */
#ifndef TANK_CONTROLLER_H
#define TANK_CONTROLLER_H

#include <stdbool.h>
#include <stdint.h>

enum command { COMMAND_START, COMMAND_STOP, COMMAND_DOSE };

struct tank {
    uint32_t level; /* mm */
    uint32_t running, pump;
    uint32_t doses; /* the dosing unit adds one dose whenever this count rises */
    uint32_t cycles, missed;
};

/* Connect to the I/O coupler, and start the cycle's thread. Any error, now or later, ends the
 * process: the service manager restarts it, with the plant stopped. */
void cycle_start(const char *host, const char *port);

/* Queue a command; each cycle takes one. False: the queue is full. COMMAND_STOP never fails, and
 * cancels the commands that wait. */
bool cycle_command(enum command command);

struct tank cycle_state(void);

#endif
