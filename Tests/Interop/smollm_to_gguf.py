"""Downloads SmolLM2-135M-Instruct and converts it for llama.cpp, with 8-bit weights and without PyTorch.

    smollm_to_gguf.py OUTPUT
"""

import json
import sys
from pathlib import Path

import gguf
import numpy
import safetensors
from huggingface_hub import hf_hub_download


def download(name):
    return Path(hf_hub_download("HuggingFaceTB/SmolLM2-135M-Instruct", name)).read_bytes()


config, tokenizer = json.loads(download("config.json")), json.loads(download("tokenizer.json"))
writer = gguf.GGUFWriter(sys.argv[1], "llama")
for setting, key in {
    "block_count": "num_hidden_layers", "context_length": "max_position_embeddings",
    "embedding_length": "hidden_size", "feed_forward_length": "intermediate_size",
    "head_count": "num_attention_heads", "head_count_kv": "num_key_value_heads",
    "rope_freq_base": "rope_theta", "layer_norm_rms_eps": "rms_norm_eps",
    "bos_token_id": "bos_token_id", "eos_token_id": "eos_token_id",
}.items():
    getattr(writer, f"add_{setting}")(config[key])

tokens = [token for token, _ in sorted(tokenizer["model"]["vocab"].items(), key=lambda entry: entry[1])]
controls = {entry["content"] for entry in tokenizer["added_tokens"]}
writer.add_tokenizer_model("gpt2")
writer.add_tokenizer_pre("smollm")
writer.add_token_list(tokens)
writer.add_token_types([gguf.TokenType.CONTROL if token in controls else gguf.TokenType.NORMAL for token in tokens])
writer.add_token_merges(tokenizer["model"]["merges"])
writer.add_chat_template(json.loads(download("tokenizer_config.json"))["chat_template"])

renamed = gguf.TensorNameMap(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
rotated = {"q_proj": config["num_attention_heads"], "k_proj": config["num_key_value_heads"]}
for source, tensor in sorted(safetensors.deserialize(download("model.safetensors"))):
    shape = tensor["shape"]
    weights = gguf.dequantize(numpy.frombuffer(tensor["data"], numpy.uint8), gguf.GGMLQuantizationType.BF16)
    if heads := rotated.get(source.split(".")[-2]):
        # llama.cpp rotates adjacent pairs of a head's rows, and Transformers its two halves.
        weights = weights.reshape(heads, 2, -1, shape[1]).transpose(0, 2, 1, 3)
    kind = gguf.GGMLQuantizationType.Q8_0 if len(shape) > 1 else gguf.GGMLQuantizationType.F32
    quantized = gguf.quantize(weights.reshape(shape), kind)
    writer.add_tensor(renamed.get_name(source, [".weight"]), quantized, raw_dtype=kind)

writer.write_header_to_file()
writer.write_kv_data_to_file()
writer.write_tensors_to_file()
writer.close()
