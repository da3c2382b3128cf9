"""Downloads sentence-transformers/all-MiniLM-L6-v2 and writes it for llama.cpp: minilm_to_gguf.py FILE."""

import json
import pathlib
import sys

import gguf
from huggingface_hub import hf_hub_download
from safetensors.numpy import load_file


def fetch(name):
    return pathlib.Path(hf_hub_download("sentence-transformers/all-MiniLM-L6-v2", name))


def spelled(token):
    """llama.cpp marks the pieces that begin a word, and WordPiece those that continue one."""
    if token.startswith("[") and token.endswith("]"):
        return token
    return token[2:] if token.startswith("##") else f"\u2581{token}"


config = json.loads(fetch("config.json").read_text())
vocabulary = json.loads(fetch("tokenizer.json").read_text())["model"]["vocab"]
writer = gguf.GGUFWriter(sys.argv[1], "bert")
writer.add_block_count(config["num_hidden_layers"])
writer.add_context_length(config["max_position_embeddings"])
writer.add_embedding_length(config["hidden_size"])
writer.add_feed_forward_length(config["intermediate_size"])
writer.add_head_count(config["num_attention_heads"])
writer.add_layer_norm_eps(config["layer_norm_eps"])
writer.add_causal_attention(False)
writer.add_pooling_type(gguf.PoolingType.MEAN)
writer.add_tokenizer_model("bert")
writer.add_token_type_count(config["type_vocab_size"])
writer.add_token_list([spelled(token) for token in sorted(vocabulary, key=vocabulary.get)])
names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.BERT, config["num_hidden_layers"])
for name, tensor in load_file(fetch("model.safetensors")).items():
    if not name.startswith("pooler") and "position_ids" not in name:
        writer.add_tensor(names.get_name(name, try_suffixes=(".weight", ".bias")), tensor)
writer.write_header_to_file()
writer.write_kv_data_to_file()
writer.write_tensors_to_file()
writer.close()
