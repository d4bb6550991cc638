# results.py, for runners in bash. A test's processor time is that of the children for which the
# shell has waited meanwhile, so tests that run at once need a shell each.
#
#   begin_test; ...; record_result FAILURES KIND NAME [TESTS]

# In hundredths of a second, which are the ticks of /proc.
read_clocks() {
    local stat
    read -r stat <"/proc/$BASHPID/stat"
    read -r -a stat <<<"${stat##*) }"
    wall_now=$((${EPOCHREALTIME/[.,]/} / 10000)) cpu_now=$((stat[13] + stat[14]))
}

begin_test() {
    read_clocks
    wall_begun=$wall_now cpu_begun=$cpu_now
}

record_result() {
    [ -n "${EIDOLON_TEST_RECORD-}" ] || return 0
    read_clocks
    local outcome=ok wall=$((wall_now - wall_begun)) cpu=$((cpu_now - cpu_begun))
    [ "$1" -eq 0 ] || outcome=FAILED
    printf '%s\t%d.%02d\t%d.%02d\t%s\t%s\t\t%d\n' "$outcome" $((wall / 100)) $((wall % 100)) \
        $((cpu / 100)) $((cpu % 100)) "$2" "$3" "${4:-1}" >>"$EIDOLON_TEST_RECORD"
}
export -f read_clocks begin_test record_result
