/* Bounds and defaults of `up`, each with its reason. */
#ifndef EIDOLON_COMMAND_COMPOSE_LIMITS_H
#define EIDOLON_COMMAND_COMPOSE_LIMITS_H

enum {
    COMPOSE_SIZE_MIB = 16384,   /* of a world for which the user chose none; disks are sparse */
    COMPOSE_MEMORY_MIB = 1024,  /* of its nodes: a web server and a database stay resident */
    COMPOSE_SPARE_MIB = 16,     /* that the world needs beside new files, to start programs */
    COMPOSE_PORT_FIRST = 20000, /* of the world, where the file names none; below ephemeral ones */
    COMPOSE_KEY_BYTES = 16,     /* of the hash that names a copy or a container */
    COMPOSE_WALK_DESCRIPTORS = 32,        /* open at once for a directory that is copied */
    COMPOSE_REPORT_BYTES_MAX = 16 << 20,  /* 128 images of 512 layers take 5 MiB */
    COMPOSE_COPIED_BYTES_MAX = 128 << 20, /* of the record of a bind: 500,000 long paths */
    COMPOSE_PROJECTS_MAX = 64,            /* in one world; their records are part of each report */
    COMPOSE_SUFFIX_BYTES = 48,            /* `@`, 32 letters of a project's name, and a number */
    COMPOSE_SOURCE_BYTES = 256,           /* of a path in the store: a volume's name and a suffix */
    COMPOSE_WORD_BYTES_MAX = 128 << 10,   /* of one argument or variable: execve(2) */
    COMPOSE_HOST_NAME_BYTES_MAX = 64,     /* sethostname(2) */
};

#endif
