/* A host that fails to flush may show what it never wrote until the power goes. A node that started
 * again meanwhile had taken that for durable, and told others so. */

#include "tests/unit/support/log_bench.h"
#include "tests/unit/support/test.h"

enum { ENTRIES = 40, BYTES = 3000 };

TEST(test_log_that_a_failed_flush_left_behind_is_written_again)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct bench *bench = bench_make(seed);
        append_many(bench, 2, 3, 1, BYTES);
        go_quiet(bench);
        append_many(bench, 5, ENTRIES, 1, BYTES);
        fake_machine_fail_once(&bench->fake, FAKE_FLUSH, 1);
        while (!log_failed(bench->log)) {
            log_tick(bench->log, false);
            fake_disk_drain(&bench->fake);
        }
        /* Only the node starts again; its host's memory still has what was written. */
        assert_int_equal(reopen(bench), STATUS_OK);
        log_recovered_durable(bench->log);
        uint64_t promised = log_persisted(bench->log);
        assert_int_equal(promised, 4 + ENTRIES);
        assert_int_equal(restart(bench), STATUS_OK);
        assert_int_equal(log_last_index(bench->log), promised);
        for (uint64_t index = 5; index <= promised; index++) {
            assert_entry(bench, index, 1);
        }
        bench_free(bench);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
