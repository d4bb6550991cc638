#!/bin/sh
# A byte order mark, which editors of Windows put before a text, is no part of a passphrase.
. "$(dirname "$0")/common"
printf '\357\273\277correct horse\r\n' >"$scratch/saved"
echo 'correct horse' >"$scratch/typed"
"$eidolon" backup "$cluster" "$scratch/b.save" --passphrase-file "$scratch/saved" &&
    "$eidolon" restore "$scratch/b.save" "$scratch/r" --clone --passphrase-file "$scratch/typed"
