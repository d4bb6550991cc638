/* Child processes of the command (cluster-sim/command/base/child.h). */
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "tests/unit/support/test.h"

static int run_script(const char *script, const struct child_setup *setup)
{
    const char *const words[] = {"sh", "-c", script, NULL};
    return child_wait(child_start(words, setup));
}

TEST(test_child_exit_code_is_known_even_if_sigchld_was_ignored)
{
    (void)signal(SIGCHLD, SIG_IGN);
    assert_int_equal(run_script("exit 3", &(struct child_setup){0}), 3);
}

TEST(test_child_inherits_ignored_sigpipe_unless_it_is_reset)
{
    (void)signal(SIGPIPE, SIG_IGN);
    assert_int_equal(run_script("kill -PIPE $$", &(struct child_setup){0}), 0);
    assert_int_equal(run_script("kill -PIPE $$", &(struct child_setup){.resets_sigpipe = true}),
                     -SIGPIPE);
}

TEST(test_child_that_cannot_run_says_why_on_its_redirected_errors)
{
    const char *const words[] = {"/nonexistent/tool", NULL};
    char text[128] = "";
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    const struct child_setup setup = {.output.descriptor = ends[1],
                                      .errors.descriptor = STDOUT_FILENO};
    assert_int_equal(child_wait(child_start(words, &setup)), CHILD_NOT_RUN);
    close(ends[1]);
    assert_true(read(ends[0], text, sizeof text - 1) > 0);
    assert_string_equal(text, "cannot run /nonexistent/tool: No such file or directory\n");
    close(ends[0]);
}

TEST(test_child_whose_setup_fails_does_not_run)
{
    const struct child_setup setup = {.errors.path = "/dev/null", .directory = "/nonexistent"};
    assert_int_equal(run_script("exit 0", &setup), CHILD_NOT_RUN);
}

TEST(test_child_that_is_watched_keeps_its_end_for_the_wait)
{
    const pid_t child = child_fork(&(struct child_setup){.death_signal = SIGKILL});
    if (child == 0) {
        pause();
        _exit(0);
    }
    assert_true(child_runs(child, 10));
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_false(child_runs(child, 60000));
    assert_int_equal(child_wait(child), -SIGKILL);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
