/* Bounds of a world's birth, each with its reason. */
#ifndef EIDOLON_COMMAND_BIRTH_LIMITS_H
#define EIDOLON_COMMAND_BIRTH_LIMITS_H

enum {
    FIRST_BOOT_PYTHON_MS = 120000,  /* for the interpreter's start: 2 s where nothing else runs */
    FIRST_BOOT_EPOCH_US = 10000000, /* meanwhile: as long as a node allows */
    FIRST_BOOT_LOOK_MS = 500,       /* between two looks at that, or at another `create` */
    FIRST_BOOT_OTHER_MS =
        120000, /* that one waits for another that bears the same: it may be stopped */
    FIRST_BOOT_WORLDS_KEPT = 4, /* of 40 MB each: two releases, or two sizes */
};

#endif
