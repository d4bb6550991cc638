#include "objects/programs/systemctl/exit_status.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <sysexits.h>

#include "objects/programs/systemctl/words.h"

/* -1: it is no exit code. */
static long code_of(const char *word)
{
    char *end;
    const long number = strtol(word, &end, 10);
    if (end != word && *end == 0)
        return number;
    const int bsd = text_index_in(word, "USAGE DATAERR NOINPUT NOUSER NOHOST UNAVAILABLE SOFTWARE "
                                        "OSERR OSFILE CANTCREAT IOERR TEMPFAIL PROTOCOL NOPERM "
                                        "CONFIG");
    return bsd >= 0 ? EX_USAGE + bsd
                    : text_index_in(word, "SUCCESS FAILURE INVALIDARGUMENT NOTIMPLEMENTED "
                                          "NOPERMISSION NOTINSTALLED NOTCONFIGURED NOTRUNNING");
}

bool exit_status_is_listed(const struct unit *unit, const char *key, int status)
{
    const struct list words = unit_words(unit, key);
    for (size_t i = 0; i < words.count; i++) {
        const char *word = words.items[i];
        if (WIFEXITED(status)
                ? code_of(word) == WEXITSTATUS(status)
                : !isdigit((unsigned char)*word) && words_signal(word) == WTERMSIG(status))
            return true;
    }
    return false;
}

void exit_status_add_variables(int status, struct list *environment)
{
    const char *how = WIFEXITED(status) ? "exited" : WCOREDUMP(status) ? "dumped" : "killed";
    list_add(environment, text_of("EXIT_CODE=%s", how));
    list_add(environment, WIFEXITED(status)
                              ? text_of("EXIT_STATUS=%d", WEXITSTATUS(status))
                              : text_of("EXIT_STATUS=%s", words_signal_name(WTERMSIG(status))));
}
