#include "cluster-sim/command/base/confirm.h"

#include <stdio.h>
#include <unistd.h>

bool confirm_has_terminal(void)
{
    return isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

enum outcome confirm_ask(const char *question, const char *refusal)
{
    char answer[16] = "";
    progress_release();
    (void)fprintf(stderr, "%s [y/N] ", question);
    if (fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y')) {
        return OUTCOME_OK;
    }
    const bool lacks_input = answer[0] == 0 && feof(stdin) && !isatty(STDIN_FILENO);
    return outcome_fail(OUTCOME_FAILED, "%s%s", refusal,
                        lacks_input ? "; without a terminal, pass --yes" : "");
}
