/* `run` (client/run.h). It stands here because `--dry-run` needs a temporary copy of the world. */
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/run.h"
#include "cluster-sim/command/history/objects/script.h"

static enum outcome try_in_copy(void *context)
{
    const struct script *script = context;
    return run_try(&script->copy.cluster, script->session);
}

static enum outcome run_program(struct cluster *cluster, const struct arguments *arguments)
{
    static struct script script;
    TRY(run_prepare(cluster, arguments));
    if (!arguments_has(arguments, &run_dry_option)) {
        return run_start();
    }
    script =
        (struct script){.cluster = cluster, .what = "run --dry-run", .session = "eidolon-dry-run"};
    progress("trying the deployment in a temporary copy of the world");
    const enum outcome outcome = script_with_copy(&script, try_in_copy, &script);
    script_end(&script);
    return outcome;
}

const struct command cmd_run = {
    .name = "run",
    .form = "DIR [OPTIONS] FILE [ARGUMENT...]",
    .summary = "copy a program into the world and run it",
    .details = "The files in the directory of FILE are copied, too, but do not replace data that "
               "the program has changed. The program gets a session of its own and keeps running "
               "if its terminal closes. Options go before FILE: all that follows FILE is passed "
               "to the program. If the directory is an application whose files have changed, this "
               "takes a restore point, and deploys all of them or none. It refuses a "
               "deployment that would lose data, and names the loss.",
    .options = {&run_watch_option, &run_alone_option, &run_dry_option, &discard_option},
    .example = "run demo --watch server.py --port 8080",
    .with = run_program,
};
