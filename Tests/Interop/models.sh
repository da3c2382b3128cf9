#!/usr/bin/env bash
# Tests embeddings and a panel against llama.cpp with small real models.
#
#   Tests/Interop/models.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Takes llama-server from the PATH, or from conda-forge with micromamba; without either it exits
# with status 77. The models come from Hugging Face. Downloads stay in .build/llama.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

cache="$PWD/.build/llama"
mkdir -p "$cache"
PATH="$PATH:$cache/conda/bin"
if ! command -v llama-server >/dev/null; then
  if ! command -v micromamba >/dev/null; then
    echo 'neither llama-server nor micromamba is on the PATH'
    exit 77
  fi
  step 'llama.cpp' micromamba create --yes --prefix "$cache/conda" --channel conda-forge \
    'llama.cpp=9222=cpu*'
fi

test_with_model() {
  local suite="$1" model="$2" python
  export MODEL="$cache/$model.gguf"
  if [ ! -f "$MODEL" ]; then
    python="$(Tests/virtualenv tools)/python"
    step "the model $model" "$python" "Tests/Interop/${model}_to_gguf.py" "$MODEL.partial"
    mv "$MODEL.partial" "$MODEL"
  fi
  step "$suite" Tests/Clients/suite.sh "$program" "$suite" Llama
}

test_with_model embeddings minilm
is_smoke || test_with_model panels smollm
