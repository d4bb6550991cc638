/* Boots and shuts down the world's system. The world itself, its files and its Python stay.
 *
 * | stage       | what happens                                   | then                          |
 * |-------------|------------------------------------------------|-------------------------------|
 * | DUE         | a thread starts SERVICES_INIT                  | PREPARING; HALTED if it fails |
 * | PREPARING   | that resets /run; systemd opens its socket     | UP                            |
 * | UP          | the system runs                                | STOP_DUE by boot_shut_down    |
 * | STOP_DUE    | a thread asks the manager to stop its services | STOPPING                      |
 * | STOPPING    | it does so                                     | TERMINATING                   |
 * | TERMINATING | the other programs have got SIGTERM            | KILLING                       |
 * | KILLING     | the rest is killed                             | DUE, or HALTED                |
 * | HALTED      | only programs of clients run                   | STOP_DUE by boot_shut_down    |
 *
 * reboot(2) leads from any stage to KILLING, and the end of the system's init to TERMINATING. Each
 * stage that waits for programs has a deadline (limits.h). */
#ifndef OBJECTS_WORLD_BOOT_BOOT_H
#define OBJECTS_WORLD_BOOT_BOOT_H

#include <stdbool.h>
#include <stdint.h>

struct text;

/* The first boot of a system that has got its settings. */
void boot_begin(void);

/* Before boot_begin: the files are those of an earlier boot, so /run is stale. */
void boot_count_cold_reboot(void);

/* Stop all programs, and boot again unless it `halts`. `at_once`: kill them without notice. */
void boot_shut_down(bool halts, bool at_once);

/* In each round of the scheduler, before runs_poll. Returns the next deadline. */
uint64_t boot_poll(uint64_t now_ns);
bool boot_poll_is_due(void);

/* Whether clients' programs must wait, as they would be killed or find no service manager. */
bool boot_holds_programs(void);

/* Whether the service manager is still starting, also after clients' programs have been let in. */
bool boot_awaits_manager(uint64_t now_ns);

/* prctl(SERVICES_CONTROL, request), of places.h. */
int64_t boot_answer(uint64_t request);

/* Add the line `b BOOTS STATE MANAGER`, and those of failures.h. STATE is `booting`, `up`,
 * `stopping` or `halted`; MANAGER is `systemd`, `builtin` or `none`. */
void boot_report(struct text *text);

#endif
