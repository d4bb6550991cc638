/* Periodic jobs of packages. Their cron jobs do nothing where /run/systemd/system exists, and leave
 * the work to a timer. That directory must exist, or packages would not start their services; but
 * this manager runs no timers. So cron starts the services of those timers. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_CRONTAB_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_CRONTAB_H

#define CRONTAB "/etc/cron.d/eidolon-timers"

/* Write CRONTAB from the enabled timers of packages, if /etc/cron.d exists. Reports what fails. */
void crontab_update(void);

#endif
