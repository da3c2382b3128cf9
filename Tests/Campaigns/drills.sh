#!/usr/bin/env bash
# Runs every built-in drill.
#
#   Tests/Campaigns/drills.sh [EXECUTABLE [DRILL...]]
source "$(dirname "${BASH_SOURCE[0]}")/campaign.sh"

drill() { attempt "$*" "$program" drill "$@"; }

names="$(subcommands drill)"
for name in $names; do
  case "$name" in
    flip-byte)
      drill "$name"
      drill "$name" --answers 400 --seconds 4 --scrub 1
      ;;
    heal-storm) drill "$name" --rounds 3 ;;
    snapshot-join) drill "$name" --operations 100000 ;;
    restore)
      drill "$name"
      drill "$name" --environment production --megabytes 2
      ;;
    operations) drill "$name" --seed 7 --nodes 3 --episodes 2 --encrypt ;;
    *) drill "$name" ;;
  esac
done
finish
