#compdef eidolon
# zsh completion for eidolon. The command knows the choices: cluster-sim/command/complete.h.
local line
local -a choices before=("${(@Q)words[1,CURRENT-1]}")
before=("${(@)before/#\~\//$HOME/}")

for line in ${(f)"$($before[1] help --complete "${(@)before[2,-1]}" "${(Q)words[CURRENT]}" \
    2>/dev/null)"}; do
    case $line in
        :directories) _directories ;;
        :files) _files ;;
        *) choices+=("${${line//:/\\:}/$'\t'/:}") ;;
    esac
done
(($#choices == 0)) || _describe argument choices
