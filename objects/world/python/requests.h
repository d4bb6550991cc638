/* What the world's interpreter (objects/python) asks of the personality:
 *
 *     prctl(PYTHON_CONTROL, request, number, buffer, bytes)
 *
 * An interpreter stays in its world while newer personalities come. So a request keeps its number
 * and its meaning, and new ones stand at the end. Only root may ask.
 *
 * A thread has a *seat* when it works for a session: it has joined a job, or one that has a seat made
 * it. Its files 0, 1 and 2 lead to that session or to the job's client, and in the interpreter it has
 * the session's working folder. What is about "its session" fails with ENXIO without a seat. */
#ifndef OBJECTS_WORLD_PYTHON_REQUESTS_H
#define OBJECTS_WORLD_PYTHON_REQUESTS_H

#include <stdint.h>

#define PYTHON_CONTROL 0x4549444f /* "EIDO" */
#define PYTHON_VERSION "3.11"
#define PYTHON_PLACE "/usr/lib/eidolon/python"
#define PYTHON_PROGRAM PYTHON_PLACE "/bin/python3"
#define PYTHON_SERVES "--serve-sessions" /* its only argument when the personality starts it */

/* Sent to a thread: Ctrl-C; and the same at every step until its program is through. */
#define PYTHON_SIGNAL_INTERRUPT 62
#define PYTHON_SIGNAL_END 63
/* ... its wait ends, and nothing else. */
#define PYTHON_SIGNAL_WAKE 61
/* ... it takes no further step, ever, and leaves the lock to those that begin later. */
#define PYTHON_SIGNAL_STAND 59
/* ... likewise, but at once. The personality brings the handler (revival.h). */
#define PYTHON_SIGNAL_ABANDON 58

#define PYTHON_REQUESTS(X)                                                                         \
    X(TAKE)       /* waits for a struct python_job, into the buffer */                             \
    X(JOIN)       /* the caller does the job `number`; its source comes into the buffer */         \
    X(DONE)       /* ... and has done it, with this exit status; or a thread ends */               \
    X(END)        /* ... and its session ends. EBUSY: other threads of it run */                   \
    X(WRITE)      /* to stream `number`, 1 or 2; returns how much was taken, or EAGAIN */          \
    X(WAIT_ROOM)  /* until WRITE may take more */                                                  \
    X(READ)       /* waits for standard input */                                                   \
    X(TYPED)      /* waits for `k` and a key, `l` and a line, or `t`: too long. `number`: keys */  \
    X(SHOW)       /* as WRITE, but to the session's screen and with line ends as they are */       \
    X(BUSY)       /* the prompt runs a line (1), or waits for one (0) */                           \
    X(RUNS)       /* the first words of what the caller runs */                                    \
    X(EXPOSED)    /* the caller runs a user's code (1), or reads, compiles or tells (0) */         \
    X(HAS_NAMES)  /* somebody would miss the session's names */                                    \
    X(FAILURE)    /* the exception that the caller tells, for those who look later */              \
    X(FACT)       /* returns the one of PYTHON_FACTS with this number */                           \
    X(NAME)       /* of the caller's session */                                                    \
    X(SESSIONS)   /* a line for each: the number of its first thread, its name */                  \
    X(THREADS)    /* a line for each: number, session, kind, what it runs */                       \
    X(INTERRUPT)  /* the thread `number` */                                                        \
    X(END_THREAD) /* ... at every step */                                                          \
    X(PRESS)      /* to end the session `number`; returns 1 while it is there */                   \
    X(FIRST)      /* the caller runs before others from now on */                                  \
    X(RUN_NEXT)   /* of those that do not, its process's thread with the native id `number` */     \
    X(NOTICE)     /* a struct python_notice and its text, for the session `number` */              \
    X(STATUS)     /* a struct abi_status */                                                        \
    X(COMMITTED)  /* is the epoch `number`? */                                                     \
    X(COMMIT)     /* waits until it is */                                                          \
    X(MOVE)       /* asks for node `number`; returns 1 if the world is there */                    \
    X(RESUME)     /* waits until RESUMED is not `number`, `bytes` milliseconds at most */          \
    X(RELEASE)    /* of the personality, as a text */                                              \
    X(MOMENT)     /* a struct abi_moment, that at the place `number`; ENOENT behind the last */    \
    X(LINK)       /* the key of a new one to the desktop. EADDRINUSE: a program has its port */    \
    X(RECEIVE)    /* waits for browsers: struct python_browsers, and room for a message */         \
    X(SEND)       /* a message to the browser `number`; returns 0 if it takes none now */          \
    X(POKE)       /* RECEIVE returns */                                                            \
    X(STATES)     /* of sessions: name, is busy, viewers, process (-1: Python), charge, runs */    \
    X(FAILURES)   /* for each: session, thread, ms since 1970, bytes, a line end, the text */      \
    X(BEGIN)      /* a name, a zero, a text: as enum python_beginning `number` says */             \
    X(PART)       /* other jobs of its session wait from now on. EBUSY: something else runs */     \
    X(PLANT)      /* ... go to a new interpreter, its own too. Waits; ECHILD: that has ended */    \
    X(STAY)       /* ... or go where they went before */                                           \
    X(AHEAD)      /* 1: it starts ahead of its world. With `number` 1 it waits until that comes */ \
    X(CRASHED) /* the caller has survived the signal `number`, at the place that the text names */

#define PYTHON_FACTS(X)                                                                       \
    X(THREAD)  /* the caller's number, as `eidolon session` shows it */                       \
    X(SESSION) /* its session's: that of the session's first thread */                        \
    X(COLUMNS) /* of its session */                                                           \
    X(ROWS)                                                                                   \
    X(HAS_TERMINAL) /* one watches it */                                                      \
    X(TYPED_AHEAD)  /* TYPED would not wait */                                                \
    X(READS_CLIENT) /* standard input is a client's, not the viewers' */                      \
    X(RESUMED)      /* how often the world went on on a node */                               \
    X(EPOCH)        /* the one that holds all that was done until now */                      \
    X(OFF_NS)       /* in which no node was on */                                             \
    X(RESTORED_NS)  /* since 1970, of the moment from which the world goes on; 0: of none */  \
    X(MEMORY)       /* bytes for files and programs, */                                       \
    X(MEMORY_USED)                                                                            \
    X(RESERVE) /* ... of them for sessions that have taken little */                          \
    X(CHARGE)  /* ... what its session has taken, */                                          \
    X(SHARE)   /* ... and what is little */                                                   \
    X(PLANT)   /* the session that the caller's process serves alone; 0: it is no such one */ \
    X(PLANTS)  /* how many such processes there are, or are about to be */

#define PYTHON_AS_REQUEST(name) PYTHON_##name,
#define PYTHON_AS_FACT(name) PYTHON_FACT_##name,
enum python_request { PYTHON_REQUESTS(PYTHON_AS_REQUEST) PYTHON_REQUESTS_COUNT };
enum python_fact { PYTHON_FACTS(PYTHON_AS_FACT) PYTHON_FACTS_COUNT };

enum python_job_kind {
    PYTHON_JOB_PROMPT,
    PYTHON_JOB_PROGRAM,
    PYTHON_JOB_FORGET,
    PYTHON_JOB_HISTORY
};

struct python_job {
    uint32_t kind;
    uint32_t number;  /* for JOIN; the last two kinds are not joined */
    uint32_t session; /* as the fact SESSION */
    uint32_t source_bytes;
    uint32_t is_own; /* the session was made for this program */
    uint32_t reserved[3];
};

/* What BEGIN makes of its text. Returns 0 and puts the session's name there, or 1 and why not; each
 * with a zero behind it. */
enum python_beginning {
    PYTHON_BEGIN_OWN,    /* a program in a session of its own, which stays */
    PYTHON_BEGIN_BESIDE, /* a program in the session of that name */
    PYTHON_BEGIN_WISH    /* a session of a Linux program (objects/world/run/run.h) */
};

/* RECEIVE returns the bytes of the message. */
struct python_browsers {
    int32_t pause_ms;   /* as objects/web/browsers.h has it; negative: for ever */
    int32_t changes;    /* a file: it is news when that can be read; negative: none */
    uint32_t heeds_all; /* it is news when any program runs, not only one of a session */
    uint32_t kind;      /* told: enum browser_event_kind, */
    uint32_t number;    /* ... of which browser */
    uint32_t reserved[3];
};

struct python_notice {
    uint64_t until_ns; /* by the monotonic clock; 0: never overdue */
    uint64_t key;
};

#endif
