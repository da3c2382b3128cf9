# shellcheck shell=bash disable=SC2154
# Provides llama.cpp and a model to scripts that have sourced steps.sh. Downloads stay in
# .build/llama.

# Takes llama-server from the PATH, or from conda-forge with micromamba, and exports as MODEL the
# file that NAME_to_gguf.py makes. Without either program the script ends with status 77.
provide_model() {
  local cache="$PWD/.build/llama"
  PATH="$PATH:$cache/conda/bin"
  if ! command -v llama-server >/dev/null; then
    command -v micromamba >/dev/null || exit 77
    step 'llama.cpp' micromamba create --yes --prefix "$cache/conda" --channel conda-forge \
      'llama.cpp=9222=cpu*'
  fi
  export MODEL="$cache/$1.gguf"
  if [ ! -f "$MODEL" ]; then
    step 'a virtual environment' python3 -m venv "$cache/venv"
    step 'Python packages' "$cache/venv/bin/pip" install --quiet --disable-pip-version-check \
      gguf huggingface_hub safetensors
    step 'the model' "$cache/venv/bin/python" "Tests/Interop/$1_to_gguf.py" "$work/model.gguf"
    mv "$work/model.gguf" "$MODEL"
  fi
}
