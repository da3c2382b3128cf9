#!/usr/bin/env bash
# Tries nodes with embedding servers: with mocks that fail in every way, and with llama.cpp and a
# small model.
#
#   Tests/Interop/embeddings.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, PyPI for packages, and Hugging Face for the model. It takes llama-server
# from the PATH, or from conda-forge with micromamba; without either it ends with status 77 after
# the mocks. Downloads stay in .build/embeddings.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

step 'servers that fail' python3 Tests/Interop/embeddings.py "$program" Mocks

cache=.build/embeddings
PATH="$PATH:$PWD/$cache/llama/bin"
if ! command -v llama-server >/dev/null; then
  command -v micromamba >/dev/null || exit 77
  step 'llama.cpp' micromamba create --yes --prefix "$PWD/$cache/llama" --channel conda-forge \
    'llama.cpp=9222=cpu*'
fi
export MODEL="$cache/minilm.gguf"
if [ ! -f "$MODEL" ]; then
  mkdir -p "$cache"
  step 'a virtual environment' python3 -m venv "$work/venv"
  step 'Python packages' "$work/venv/bin/pip" install --quiet --disable-pip-version-check \
    gguf huggingface_hub safetensors
  step 'the model' "$work/venv/bin/python" Tests/Interop/minilm_to_gguf.py "$work/model.gguf"
  mv "$work/model.gguf" "$MODEL"
fi
step 'llama-server' python3 Tests/Interop/embeddings.py "$program" Llama
