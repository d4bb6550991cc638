# PREFIX WORD...: what bash offers for the last of these words behind `eidolon`, sorted, one a line.
exec 2>&1 # a complaint is no completion
source "$1/share/bash-completion/completions/eidolon"
PATH=$1/bin:$PATH
shift
compopt() { # Readline adds these names to a completion that is under way.
    case $2 in
        plusdirs) compgen -d -S / -- "${COMP_WORDS[-1]}" ;;
        default) compgen -f -- "${COMP_WORDS[-1]}" ;;
    esac
}
COMP_WORDS=(eidolon "$@")
COMP_CWORD=$#
{
    _eidolon
    printf '%s\n' "${COMPREPLY[@]}"
} | sort
