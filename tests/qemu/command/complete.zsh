# PREFIX WORD...: what zsh offers for the last of these words behind `eidolon`, sorted, one a line.
# Zsh completes at a prompt only; the functions that its completion gives stand here in short.
exec 2>&1 # a complaint is no completion
file=$(print -r -- $1/share/zsh/*/_eidolon) # Debian has its own folder for packages
PATH=$1/bin:$PATH
shift
words=(eidolon "$@")
CURRENT=$#words

offer() {
    print -rl -- ${(M)@:#${(b)words[CURRENT]}*}
}
_describe() {
    local -a pairs=("${(@P)2}")
    offer ${pairs%%:*}
}
_directories() {
    local -a folders=(*(N/))
    offer $^folders/
}
_files() {
    offer *(N)
}
complete() {
    source $file
}
complete | sort
