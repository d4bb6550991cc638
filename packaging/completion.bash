# bash completion for eidolon. The command knows the choices: cluster-sim/command/complete.h.
_eidolon() {
    local word choice
    local -a words=()
    for word in "${COMP_WORDS[@]:0:COMP_CWORD}"; do
        # bash splits --name=value into three words.
        [[ $word == = ]] || words+=("${word/#\~\//$HOME/}")
    done
    word=${COMP_WORDS[COMP_CWORD]#=}
    COMPREPLY=()
    while IFS=$'\t' read -r choice _; do
        case $choice in
            :directories) compopt -o plusdirs ;;
            :files) compopt -o default ;;
            *) COMPREPLY+=("$(printf %q "$choice")") ;;
        esac
    done < <("${words[0]}" help --complete "${words[@]:1}" "$word" 2>/dev/null)
}

complete -F _eidolon eidolon
