#!/bin/sh
# Rewards an answer with its length in characters, up to its first quotation mark.
while IFS= read -r line; do
    text=${line#*\"completion\":\"}
    text=${text%%\"*}
    echo "${#text}"
done
