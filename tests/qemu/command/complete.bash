# PREFIX WORD...: what bash offers for the last of these words behind `eidolon`, sorted, one a line.
exec 2>&1 # a complaint is no completion
source "$1/share/bash-completion/completions/eidolon"
shift
compopt() { # is for a completion under way; files are offered without a slash then
    slash=/
}
COMP_WORDS=(eidolon "$@")
COMP_CWORD=$#
_eidolon
for word in "${COMPREPLY[@]}"; do
    echo "$word${slash:-}"
done | sort
