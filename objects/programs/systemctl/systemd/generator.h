/* The generators that adapt systemd to a world. It runs them at each boot and `daemon-reload`, by
 * these names. Both return an exit code. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_GENERATOR_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_GENERATOR_H

#define GENERATOR_OF_UNITS "eidolon-generator"
#define GENERATOR_OF_UNITS_PATH "/run/systemd/system-generators/" GENERATOR_OF_UNITS
#define GENERATOR_OF_VARIABLES "90-eidolon"

/* Masks, drop-ins and the unit of systemd/watch.h, into these directories
 * (systemd.generator(7)). */
int generator_write_units(const char *normal, const char *late);

/* Reloads systemd if it runs without the checks of systemd/check.h, as after an upgrade. */
int generator_renew(void);

/* The variables of SERVICES_ENVIRONMENT (systemd.environment-generator(7)). */
int generator_print_variables(void);

#endif
