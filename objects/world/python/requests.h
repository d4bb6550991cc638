/* Requests from the interpreter (objects/python) to the Linux layer, for root only:
 *
 *   prctl(PYTHON_CONTROL, request, number, buffer, bytes)
 *
 * Interpreters survive live updates, so numbers and meanings are fixed. Append new requests.
 *
 * A thread has a *seat* when it works for a session: it joined a job, or its creator had a seat.
 * Its descriptors 0 to 2 lead to the session or the job's client; in the interpreter it uses the
 * session's working directory. Requests about "its session" fail with ENXIO without a seat. */
#ifndef OBJECTS_WORLD_PYTHON_REQUESTS_H
#define OBJECTS_WORLD_PYTHON_REQUESTS_H

#include <stdint.h>

#define PYTHON_CONTROL 0x4549444f /* "EIDO" */
#define PYTHON_PLACE "/usr/lib/eidolon/python"
#define PYTHON_PROGRAM PYTHON_PLACE "/bin/python3"
#define PYTHON_SERVES "--serve-sessions" /* its only argument when the world starts it */
/* The name of threads that have no seat, but run users' methods for other processes. */
#define PYTHON_CALLS_THREAD "object calls"
/* A symbolic link that the shared interpreter keeps while it has objects below `root`. */
#define PYTHON_HAS_OBJECTS "/usr/lib/eidolon/has-objects"
/* Replaces that from its end until they are restored or the loss is acknowledged. The target is the
 * number of the crash point, or 0. Both outlive a cold reboot. */
#define PYTHON_LOST_OBJECTS "/usr/lib/eidolon/lost-objects"

/* Thread-directed signals: Ctrl-C once, and Ctrl-C at every step until the program ends. */
#define PYTHON_SIGNAL_INTERRUPT 62
#define PYTHON_SIGNAL_END 63
/* Only interrupts a wait. */
#define PYTHON_SIGNAL_WAKE 61
/* Parks the thread for ever before its next step, releasing the GIL. */
#define PYTHON_SIGNAL_STAND 59
/* Parks it immediately. The Linux layer supplies the handler (revival.h). */
#define PYTHON_SIGNAL_ABANDON 58

#define PYTHON_REQUESTS(X)                                                                        \
    X(TAKE)       /* waits for a struct python_job, into the buffer */                            \
    X(JOIN)       /* the caller does the job `number`; its source comes into the buffer */        \
    X(DONE)       /* ... and has done it, with this exit status; or a thread ends */              \
    X(END)        /* ... and its session ends. EBUSY: other threads of it run */                  \
    X(WRITE)      /* to stream `number`, 1 or 2; returns how much was taken, or EAGAIN */         \
    X(WAIT_ROOM)  /* until WRITE may take more */                                                 \
    X(READ)       /* waits for standard input */                                                  \
    X(TYPED)      /* waits for `k` and a key, `l` and a line, or `t`: too long. `number`: keys */ \
    X(SHOW)       /* as WRITE, but to the session's screen and with line ends as they are */      \
    X(BUSY)       /* the prompt runs a line (1), or waits for one (0) */                          \
    X(RUNS)       /* the first words of what the caller runs */                                   \
    X(EXPOSED)    /* the caller runs user code (1), or reads, compiles or prints (0) */           \
    X(HAS_NAMES)  /* the session has variables worth keeping */                                   \
    X(FAILURE)    /* records the caller's exception for later viewers */                          \
    X(FACT)       /* returns the one of PYTHON_FACTS with this number */                          \
    X(NAME)       /* of the caller's session */                                                   \
    X(SESSIONS)   /* a line for each: the number of its first thread, its name */                 \
    X(THREADS)    /* a line for each: number, session, kind, what it runs */                      \
    X(INTERRUPT)  /* the thread `number` */                                                       \
    X(END_THREAD) /* ... at every step */                                                         \
    X(PRESS)      /* to end the session `number`; returns 1 while it is there */                  \
    X(FIRST)      /* the caller runs before others from now on */                                 \
    X(RUN_NEXT)   /* of those that do not, its process's thread with the native id `number` */    \
    X(NOTICE)     /* a struct python_notice and its text, for the session `number` */             \
    X(STATUS)     /* a struct abi_status */                                                       \
    X(COMMITTED)  /* whether epoch `number` is committed */                                       \
    X(COMMIT)     /* waits until it is */                                                         \
    X(MOVE)       /* asks for node `number`; returns 1 if the world is there */                   \
    X(RESUME)     /* waits until RESUMED is not `number`, `bytes` milliseconds at most */         \
    X(RELEASE)    /* the Linux layer's release, as text */                                        \
    X(MOMENT)     /* the struct abi_moment (restore point) at index `number`, or ENOENT */        \
    X(LINK)       /* the key of a new desktop link. EADDRINUSE: a program has the port */         \
    X(RECEIVE)    /* waits for browsers: struct python_browsers, and room for a message */        \
    X(SEND)       /* a message to the browser `number`; returns 0 if it takes none now */         \
    X(POKE)       /* RECEIVE returns */                                                           \
    X(STATES)     /* of sessions: name, is busy, viewers, process (-1: Python), charge, runs */   \
    X(FAILURES)   /* for each: session, thread, ms since 1970, bytes, a line end, the text */     \
    X(BEGIN)      /* starts NAME, NUL, TEXT; `number` is an enum python_beginning */              \
    X(PART)       /* other jobs of its session wait from now on. EBUSY: something else runs */    \
    X(PLANT)      /* ... go to a new interpreter, its own too. Waits; ECHILD: that has ended */   \
    X(STAY)       /* ... or go where they went before */                                          \
    X(AHEAD)      /* returns 1 if prestarted; with `number` 1, waits until it may continue */     \
    X(CRASHED)    /* the caller has survived the signal `number`, at the place in the text */     \
    X(REMOVED)    /* tree_removed_inodes (objects/linux/files/tree.h) */

#define PYTHON_FACTS(X)                                                               \
    X(THREAD)  /* the caller's number, as `eidolon session` shows it */               \
    X(SESSION) /* its session's: that of the session's first thread */                \
    X(COLUMNS) /* of its session */                                                   \
    X(ROWS)                                                                           \
    X(HAS_TERMINAL) /* a terminal is attached */                                      \
    X(TYPED_AHEAD)  /* TYPED would not wait */                                        \
    X(READS_CLIENT) /* standard input is a client's, not the viewers' */              \
    X(RESUMED)      /* how often the world has resumed on a node */                   \
    X(EPOCH)        /* the one that holds all that was done until now */              \
    X(OFF_NS)       /* time during which all nodes were off */                        \
    X(RESTORED_NS)  /* Unix time of the restore point resumed from; 0: none */        \
    X(MEMORY)       /* bytes for files and programs, */                               \
    X(MEMORY_USED)                                                                    \
    X(RESERVE)      /* bytes reserved for sessions within their SHARE */              \
    X(CHARGE)       /* bytes charged to its session */                                \
    X(SHARE)        /* the charge up to which a session may use RESERVE */            \
    X(PLANT)        /* the session of this dedicated interpreter; 0: it is not one */ \
    X(PLANTS)       /* how many such processes there are, or are about to be */       \
    X(RESUME_CAUSE) /* ABI_CLUSTER_RESUME */

#define PYTHON_AS_REQUEST(name) PYTHON_##name,
#define PYTHON_AS_FACT(name) PYTHON_FACT_##name,
enum python_request { PYTHON_REQUESTS(PYTHON_AS_REQUEST) PYTHON_REQUESTS_COUNT };
enum python_fact { PYTHON_FACTS(PYTHON_AS_FACT) PYTHON_FACTS_COUNT };

enum python_job_kind {
    PYTHON_JOB_PROMPT,
    PYTHON_JOB_PROGRAM,
    PYTHON_JOB_FORGET,
    PYTHON_JOB_HISTORY,
    PYTHON_JOB_LOSS_ENDS /* PYTHON_LOST_OBJECTS has been removed */
};

struct python_job {
    uint32_t kind;
    uint32_t number;  /* for JOIN; only the first two kinds are joined */
    uint32_t session; /* as the fact SESSION */
    uint32_t source_bytes;
    uint32_t is_own; /* the session was made for this program */
    uint32_t reserved[3];
};

/* How BEGIN runs its text. It returns 0 and the session's name, or 1 and an error message, as a C
 * string in the buffer. */
enum python_beginning {
    PYTHON_BEGIN_OWN,    /* a program in a session of its own, which stays */
    PYTHON_BEGIN_BESIDE, /* a program in the session of that name */
    PYTHON_BEGIN_WISH    /* a session of a Linux program (objects/world/run/run.h) */
};

/* RECEIVE returns the bytes of the message. */
struct python_browsers {
    int32_t pause_ms;   /* as objects/web/browsers.h has it; negative: for ever */
    int32_t changes;    /* return when this descriptor is readable; negative: none */
    uint32_t heeds_all; /* return when any program runs, not only a session's */
    uint32_t kind;      /* output: enum browser_event_kind */
    uint32_t number;    /* output: the browser */
    uint32_t reserved[3];
};

struct python_notice {
    uint64_t until_ns; /* by the monotonic clock; 0: never overdue */
    uint64_t key;      /* 0, without a session: the text is about the failed alarms */
};

#endif
