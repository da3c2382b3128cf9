#!/usr/bin/env bash
# Tries nodes with embedding servers: with mocks that fail in every way, and with llama.cpp and a
# small model.
#
#   Tests/Interop/embeddings.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, PyPI, Hugging Face for the model, and llama.cpp (see llama.sh).
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Interop/llama.sh

step 'servers that fail' python3 Tests/Interop/embeddings.py "$program" Mocks

provide_model minilm
step 'llama-server' python3 Tests/Interop/embeddings.py "$program" Llama
