# SPDX-License-Identifier: Apache-2.0
"""A small model, with the libraries of Hugging Face: model.py make FOLDER | download NAME FOLDER | load NAME."""
import json
import pathlib
import sys

import numpy
from huggingface_hub import snapshot_download
from safetensors.numpy import load_file, save_file


def predict(folder, weights):
    """What the model answers for a row of ones."""
    size = json.loads((folder / "config.json").read_text())["size"]
    return int((numpy.ones(size, dtype=numpy.int64) @ weights["first"] @ weights["second"]).sum())


def make(path):
    folder = pathlib.Path(path)
    random = numpy.random.default_rng()
    weights = {name: random.integers(-9, 10, (512, 512)) for name in ("first", "second")}
    (folder / "config.json").write_text(json.dumps({"size": 512}))
    save_file(weights, folder / "model.safetensors")
    print(predict(folder, weights))


def download(name, path):
    snapshot_download(name, local_dir=path)


def load(name):
    """From the cache that HF_HUB_CACHE names."""
    folder = pathlib.Path(snapshot_download(name, local_files_only=True))
    print(predict(folder, load_file(folder / "model.safetensors")))


{"make": make, "download": download, "load": load}[sys.argv[1]](*sys.argv[2:])
