/* What the hosted world's programs do: a script of system calls, which all tasks share.
 *
 * A call ends with a newline or `;`. Any text is a script: what is no call is skipped.
 *
 *     f=open "/tmp/a" 0102 0644; writev $f ["ab" 2 @ 100] 2; pipe &g; bind $s [2:1 'name'] #
 *
 * | 12, 0x1f, 017, -1  | a number; `A+B` is a sum                                          |
 * | f=CALL, $f         | the variable of one letter gets the result, if that is no error   |
 * | &f                 | room for two ints, which f and g then get; &F: for one long       |
 * | "text"             | the address of a string, with \n and \xNN                         |
 * | [A 4:B 'text' z:9] | that of a structure: 8 bytes, 4 bytes, bytes of text, 9 zeros     |
 * | #                  | the bytes of the last string or structure                         |
 * | @                  | the address of a large buffer                                     |
 *
 * These are no system calls:
 *
 * | fail N COUNT         | after N more allocations, COUNT in a row fail                   |
 * | store TO FROM BYTES  | the program copies memory                                       |
 * | stack ADDRESS        | it sets its stack pointer                                       |
 * | fault VECTOR ERROR ADDRESS | it has an exception                                       |
 * | tick                 | its turn ends                                                   |
 * | take_over, take_back | see hosted.h                                                    | */
#ifndef TESTS_FUZZ_HOSTED_SCRIPT_H
#define TESTS_FUZZ_HOSTED_SCRIPT_H

#include <stdbool.h>
#include <stddef.h>

/* The program's memory. */
#define SCRIPT_CODE 0x400000u
#define SCRIPT_HANDLER 0x400010u /* a signal handler that returns at once */
#define SCRIPT_CLEANER 0x400020u /* a task that begins here removes objects of System V and ends */
#define SCRIPT_DATA 0x600000u
#define SCRIPT_DATA_BYTES 0x40000u

/* `text` is borrowed until the next call. Variables keep their values. */
void script_begin(const char *text, size_t bytes);
/* Bytes that no task has read yet. */
size_t script_left(void);
/* Whether scripts have made objects of System V. */
bool script_has_keyed(void);

#endif
