# bash completion for eidolon; made of its help.
# What each command takes: arguments, then options; behind `=` stands what an option takes.
declare -gA _eidolon_forms=(
@FORMS@
)

_eidolon() {
    local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
    local command=${COMP_WORDS[1]} first=2 choices='' form part at
    local -a places=() given=()
    COMPREPLY=()
    if [ -z "${_eidolon_forms[${command:- }]+known}" ] || # the first word of several commands
        { [ "$COMP_CWORD" -gt 2 ] && [ -n "${_eidolon_forms[$command ${COMP_WORDS[2]}]+known}" ]; }; then
        command+=" ${COMP_WORDS[2]}" first=3
    fi
    if [ "$COMP_CWORD" -lt "$first" ]; then
        for form in "${!_eidolon_forms[@]}"; do
            if [ "$COMP_CWORD" -eq 1 ]; then
                choices+=" ${form%% *}"
            elif [[ $form == "${COMP_WORDS[1]} "* ]]; then
                choices+=" ${form#* }"
            fi
        done
        mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word" | sort -u)
        return
    fi
    form=${_eidolon_forms[$command]}
    for part in $form; do
        if [[ $part != -* ]]; then
            places+=("$part")
        elif [[ $part == "$before="* ]]; then
            [[ $part != *"|"* ]] || choices=${part#*=}
            mapfile -t COMPREPLY < <(compgen -W "${choices//|/ }" -- "$word")
            return
        else
            choices+=" ${part%%=*}"
        fi
    done
    if [[ $word == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
        return
    fi
    for ((at = first; at < COMP_CWORD; at++)); do
        if [[ ${COMP_WORDS[at]} != -* ]]; then
            given+=("${COMP_WORDS[at]}")
        elif [[ " $form" == *" ${COMP_WORDS[at]}="* ]]; then
            ((at++))
        fi
    done
    part=${places[${#given[@]}]:-${places[*]: -1}}
    case $part in
        DIR)
            [ -z "$(compgen -d -- "$word")" ] || compopt -o filenames
            choices=''
            for form in "${!_eidolon_forms[@]}"; do # a command may be the first word of others, too
                [[ $COMP_CWORD -ne 2 || $form != "$command "* ]] || choices+=" ${form#* }"
            done
            mapfile -t COMPREPLY < <(compgen -d -W "$choices" -- "$word")
            ;;
        FILE* | PATH | REPOSITORY)
            compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -f -- "$word")
            ;;
        NODE | A | B)
            choices=$(cd "${given[0]/#\~/$HOME}" 2>/dev/null && echo node[1-9])
            mapfile -t COMPREPLY < <(compgen -W "${choices//node/}" -- "$word")
            ;;
    esac
}

complete -F _eidolon eidolon
