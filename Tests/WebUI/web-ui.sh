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

step 'Chromium and fonts' configs/install-packages chromium fonts-inter fonts-dejavu-core
step 'a virtual environment' python3 -m venv "$work/venv"
step 'Playwright' "$work/venv/bin/pip" install --quiet --disable-pip-version-check --no-compile \
  'playwright>=1.50,<2'

rm -rf .build/web-ui
export PYTHONPATH=Tests/Interop
step 'the web UI in Chromium' "$work/venv/bin/python" Tests/WebUI/web_ui.py "$program" "$cluster" \
  .build/web-ui "${@:2}"
cat "$work/output"
