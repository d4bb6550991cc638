/* What the command tells a world of Linux programs with its system: small files in one folder of the
 * archive, which the world takes and removes. Each may be missing. */
#ifndef EIDOLON_SYSTEM_SETTINGS_H
#define EIDOLON_SYSTEM_SETTINGS_H

#define SETTINGS_FOLDER "/.eidolon"

#define SETTING_NAME SETTINGS_FOLDER "/name"           /* of the host; also for a world that runs */
#define SETTING_ZONE_NAME SETTINGS_FOLDER "/zone-name" /* as Europe/Paris */
#define SETTING_ZONE SETTINGS_FOLDER "/zone"           /* that one's rules: tzfile(5) */
#define SETTING_ENVIRONMENT SETTINGS_FOLDER "/environment" /* NAME=VALUE a line */
#define SETTING_MAIN SETTINGS_FOLDER "/main"   /* the unit of an image's program: it alone starts */
#define SETTING_PORTS SETTINGS_FOLDER "/ports" /* for `start` to forward; blanks between them */
/* A cold reboot: the number of the restore point that has the old world. The system is this world's
 * own already, so only SETTING_PORTS counts, and whether SETTING_MAIN exists. */
#define SETTING_COLD SETTINGS_FOLDER "/cold"
/* The files have marks in place of their bytes until the world lives in another history. */
#define SETTING_MARKED SETTINGS_FOLDER "/marked"
/* With marks: many clusters will begin from that next history. In it the world's Python starts ahead, and
 * it keeps room for their settings, a tar with zeros behind it. Until it is written into the world's
 * image, the room begins a page and has these words, then zeros. */
#define SETTING_LATER SETTINGS_FOLDER "/later"
#define SETTINGS_LATER_WORDS "Here a cluster's settings will stand."
#define SETTINGS_LATER_BYTES (64u << 10) /* a time zone has 4 KiB at most */

#endif
