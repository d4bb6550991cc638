/* Settings that the command passes to a world with its root file system. Each is an optional small
 * file in one directory of the archive, which the world reads and removes. */
#ifndef EIDOLON_SYSTEM_SETTINGS_H
#define EIDOLON_SYSTEM_SETTINGS_H

#define SETTINGS_DIRECTORY "/.eidolon"

#define SETTING_NAME SETTINGS_DIRECTORY "/name"           /* hostname; also for a running world */
#define SETTING_ZONE_NAME SETTINGS_DIRECTORY "/zone-name" /* as Europe/Paris */
#define SETTING_ZONE SETTINGS_DIRECTORY "/zone"           /* its rules: tzfile(5) */
#define SETTING_ENVIRONMENT SETTINGS_DIRECTORY "/environment" /* NAME=VALUE a line */
#define SETTING_MAIN \
    SETTINGS_DIRECTORY "/main" /* the unit of an image's program: it alone starts */
#define SETTING_PORTS SETTINGS_DIRECTORY "/ports" /* for `start` to forward; space-separated */
/* A cold reboot: the number of the restore point with the old world. The root file system is
 * already configured, so only SETTING_PORTS and the existence of SETTING_MAIN matter. */
#define SETTING_COLD SETTINGS_DIRECTORY "/cold"
/* The files hold placeholders instead of their content until abi_info.history changes. */
#define SETTING_MARKED SETTINGS_DIRECTORY "/marked"
/* With SETTING_MARKED: the next history is a template for many clusters. The world prestarts its
 * Python there, and reserves a buffer for their settings, a zero-padded tar. Until that is written
 * into the world's image, the page-aligned buffer holds these words, then zeros. */
#define SETTING_LATER SETTINGS_DIRECTORY "/later"
#define SETTINGS_LATER_WORDS "Here a cluster's settings will stand."
#define SETTINGS_LATER_BYTES (64u << 10) /* a time zone has 4 KiB at most */

#endif
