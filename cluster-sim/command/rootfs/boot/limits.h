/* Limits of a world's first boot, each with its reason. */
#ifndef EIDOLON_COMMAND_BIRTH_LIMITS_H
#define EIDOLON_COMMAND_BIRTH_LIMITS_H

enum {
    FIRST_BOOT_PYTHON_MS = 120000,  /* for the interpreter's start: 2 s where nothing else runs */
    FIRST_BOOT_EPOCH_US = 10000000, /* epoch length meanwhile: a node's maximum */
    FIRST_BOOT_LOOK_MS = 500,       /* polling interval for that, and for the cache's lock */
    FIRST_BOOT_OTHER_MS = 120000,   /* wait for another `create`, which may be stopped */
    FIRST_BOOT_WORLDS_KEPT = 4,     /* of 40 MB each: two releases, or two sizes */
};

#endif
