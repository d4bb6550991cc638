#compdef eidolon
# zsh completion for eidolon; made of its help.
# What each command takes: arguments, then options; behind `=` stands what an option takes.
local -A forms=(
@FORMS@
)
local -A texts=(
@TEXTS@
)
local command=$words[2] before=$words[CURRENT-1] first=3 form part
local -a choices places options given

form="$command $words[3]"
if [[ -z ${forms[$command]+known} ]] || # the first word of several commands
    { ((CURRENT > 3)) && [[ -n ${forms[$form]+known} ]] }; then
    command+=" $words[3]"
    first=4
fi
if ((CURRENT < first)); then
    for form in ${(ko)forms}; do
        if ((CURRENT == 3)); then
            [[ $form == "$words[2] "* ]] && choices+=("${form#* }:$texts[$form]")
        elif [[ $form != *' '* ]]; then
            choices+=("$form:$texts[$form]")
        elif [[ -n ${forms[${form%% *}]+known} ]]; then
            continue
        elif [[ $choices[-1] == "${form%% *}:"* ]]; then
            choices[-1]+=", ${form#* }"
        else
            choices+=("${form%% *}:${form#* }")
        fi
    done
    _describe command choices
    return
fi
for part in ${=forms[$command]}; do
    if [[ $part != -* ]]; then
        places+=($part)
    elif [[ $part == $before=* ]]; then
        [[ $part == *'|'* ]] && compadd ${(s:|:)part#*=}
        return
    else
        options+=(${part%%=*})
    fi
done
if [[ $words[CURRENT] == -* ]]; then
    compadd -a options
    return
fi
for ((; first < CURRENT; first++)); do
    if [[ $words[first] != -* ]]; then
        given+=($words[first])
    elif [[ " $forms[$command]" == *" $words[first]="* ]]; then
        ((first++))
    fi
done
case ${places[$#given + 1]:-$places[-1]} in
    DIR)
        for form in ${(ko)forms}; do # a command may be the first word of others, too
            ((CURRENT == 3)) && [[ $form == "$command "* ]] && compadd -- ${form#* }
        done
        _directories
        ;;
    FILE* | PATH | REPOSITORY) _files ;;
    NODE | A | B)
        choices=($~given[1]/node[1-9](N:t))
        compadd -- ${choices#node}
        ;;
esac
