#!/usr/bin/env bash
# Drives the web UI in headless Chromium against a four-node cluster, and saves screenshots of every
# view under .build/web-ui.
#
#   Tests/WebUI/web-ui.sh [EXECUTABLE [PAGE_DIRECTORY]]      default: .build/release/swarmoracle
#
# With PAGE_DIRECTORY (Sources/WebUI, relative to the repository), the browser loads the
# files from there, so you can test a change without a build.
#
# Needs python3 with venv, PyPI for Playwright, and root if Chromium or its fonts are missing.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

needs chromium fonts-inter fonts-dejavu-core
python="$(Tests/virtualenv clients)/python"

rm -rf .build/web-ui
step 'the web UI in Chromium' "$python" Tests/WebUI/web_ui.py "$program" "$cluster" \
  .build/web-ui "${@:2}"
cat "$work/output"
