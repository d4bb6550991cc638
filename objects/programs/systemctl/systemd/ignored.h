/* Warns in a unit's journal of the settings that systemd accepts, but cannot enforce in a world.
 * It also keeps the address lists of running units current (sandbox/addresses.h). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_IGNORED_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_IGNORED_H

/* systemd has reported this ActiveState of the unit. It warns once for each run of the unit, and
 * again if the settings change. SERVICES_STATE/UNIT.ignored has the last warning. */
void systemd_ignored_note(const char *name, const char *state);

/* As systemd_ignored_note, for the slices, services and scopes that have a cgroup now. `watches` is
 * a non-blocking inotify instance. It becomes readable when `systemctl set-property` has changed a
 * unit, for which systemd sends no signal: call this again then. */
void systemd_ignored_note_all(int watches);

#endif
