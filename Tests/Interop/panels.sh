#!/usr/bin/env bash
# Runs panels of scripted models, and one of a small real model on llama.cpp.
#
#   Tests/Interop/panels.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs openssl, python3 with venv, PyPI, Hugging Face for the model, and llama.cpp (see llama.sh).
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Interop/llama.sh

step 'scripted models' python3 Tests/Interop/panels.py "$program" Mocks
provide_model smollm
step 'llama-server' python3 Tests/Interop/panels.py "$program" Llama
