/* The line discipline, like Linux's N_TTY: editing, echo and signal characters. */
#ifndef OBJECTS_LINUX_TERMINALS_LINE_H
#define OBJECTS_LINUX_TERMINALS_LINE_H

#include <asm-generic/termbits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LINE_BYTES_MAX 4096
#define LINES_MAX 1024

struct pipe;

struct line {
    struct termios modes;
    struct pipe *typed;  /* input not yet processed, for lack of room */
    struct pipe *screen; /* gets the echo */
    unsigned column;     /* on the screen */
    bool is_stopped;     /* output is stopped, by the STOP key or tcflow(3) */
    bool is_suspended;   /* stopped by tcflow(3), which no key undoes */
    bool quotes;         /* the last key was LNEXT */
    size_t edited_bytes, ready_bytes;
    uint16_t lengths[LINES_MAX]; /* per completed line; only one without ICANON */
    unsigned count;
    char edited[LINE_BYTES_MAX], ready[LINE_BYTES_MAX + 1];
};

/* Signal the foreground process group (jobs.c). */
void line_signal(struct line *line, int number);
/* Output has stopped or started: TIOCPKT_STOP or TIOCPKT_START. (terminal.c) */
void line_note(struct line *line, uint8_t change);

void line_init(struct line *line, struct pipe *typed, struct pipe *screen);
/* Process pending input, as far as there is room. */
void line_work(struct line *line);
void line_set_modes(struct line *line, const struct termios *modes);
/* Returns the bytes read, 0 at end of file, or -EAGAIN. */
int64_t line_read(struct line *line, void *buffer, size_t bytes);
/* Write with output processing (OPOST). Returns the bytes accepted, or -EAGAIN. */
int64_t line_write(struct line *line, const char *text, size_t bytes);
/* On input overflow: act on the last signal character in `keys`. */
void line_interrupt(struct line *line, const char *keys, size_t bytes);
/* TCOOFF, or TCOON. */
void line_suspend(struct line *line, bool suspends);
void line_flush(struct line *line);
bool line_is_ready(const struct line *line);

#endif
