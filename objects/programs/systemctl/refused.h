/* What `eidolon upgrade` asks of the new program, under either manager. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_REFUSED_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_REFUSED_H

/* Makes systemd take this release's drop-ins. Then prints `UNIT: REASON` for each running or
 * enabled unit whose next start would be refused. Returns an exit code. */
int refused_print(void);

#endif
