# results.py, for runners in bash.
#
#   begun=$EPOCHREALTIME; ...; record_result FAILURES KIND NAME "$begun"

record_result() {
    [ -n "${EIDOLON_TEST_RECORD-}" ] || return 0
    local outcome=ok hundredths=$(((${EPOCHREALTIME/[.,]/} - ${4/[.,]/}) / 10000))
    [ "$1" -eq 0 ] || outcome=FAILED
    printf '%s\t%d.%02d\t%s\t%s\n' "$outcome" $((hundredths / 100)) $((hundredths % 100)) \
        "$2" "$3" >>"$EIDOLON_TEST_RECORD"
}
export -f record_result

record_complete() { # KIND
    [ -z "${EIDOLON_TEST_RECORD-}" ] || printf 'complete\t0\t%s\t\n' "$1" >>"$EIDOLON_TEST_RECORD"
}
