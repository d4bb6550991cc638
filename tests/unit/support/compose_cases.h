/* Tables of cases for the Compose reader. Each case runs in a temporary working directory, with
 * HOME=/home/user, SET=set and EMPTY= as its environment. */
#ifndef EIDOLON_TESTS_COMPOSE_CASES_H
#define EIDOLON_TESTS_COMPOSE_CASES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Starts a compose.yaml. What follows is a key of the service "a", in line 4. */
#define SERVICE "services:\n a:\n  image: x\n  "

struct compose_case {
    /* The text of compose.yaml. A line "=NAME" starts another file, perhaps in "sub/". */
    const char *files;
    /* "PATH=JSON", with ' for ", without `at`, and with @ for the directory. A PATH such as
     * "ports/0" starts at the service "a", one with a leading slash at the project. */
    const char *gives;
    const char *notice; /* part of one; NULL: an accepted file has none */
    const char *error;  /* part of one; NULL: the file is accepted */
    const char *path, *env_file, *profiles;
    const char *variable;  /* a further NAME=VALUE */
    void (*prepare)(void); /* runs after the files are written */
};

void compose_cases_check(const struct compose_case *cases, size_t count);

#define COMPOSE_TEST(name, cases)                                    \
    static void name(void **state)                                   \
    {                                                                \
        (void)state;                                                 \
        compose_cases_check(cases, sizeof(cases) / sizeof *(cases)); \
    }

#endif
