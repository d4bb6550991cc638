/* Where the files of services stand in a world: the personality and `systemctl` agree on it. */
#ifndef OBJECTS_LINUX_SERVICES_PLACES_H
#define OBJECTS_LINUX_SERVICES_PLACES_H

#define SERVICES_PROGRAM "/usr/lib/eidolon/systemctl"
#define SERVICES_ENVIRONMENT "/etc/eidolon/environment" /* NAME=VALUE a line, without quoting */
#define SERVICES_UNITS "/etc/systemd/system"
#define SERVICES_MAIN "main.service" /* an image's program */
#define SERVICES_STATE "/run/eidolon"
#define SERVICES_STARTING SERVICES_STATE "/starting" /* there until those of the birth are up */
#define SERVICES_LOGS "/var/log/services"

#endif
