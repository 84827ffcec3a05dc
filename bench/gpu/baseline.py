"""A case's step in PyTorch, with the same model, batch and optimizer. No variant is deterministic.

eager     transformers as it comes, with flash-linear-attention if that is installed
liger     the same with Liger's kernels and its fused cross-entropy, if liger-kernel is installed
compiled  torch.compile on each layer and on the loss, as torchtitan does

Full training computes with bf16 copies of fp32 master weights. LoRA has a bf16 base and an fp32 adapter.
Each row is one sequence. Call each function in a new process, because Liger patches transformers for good.
"""

import importlib.util
import statistics
import time
import types
from collections.abc import Callable
from typing import Any

from .cases import SHAPES, Case
from .inputs import random_model
from .process import used_gpu_gib

TIMED_STEPS = 2

# Enough for each kind of layer that the models have.
WARM_UP_LAYERS = 6


def variants(case: Case, device: str) -> list[str]:
    # Steel-LLM's model is no class of transformers, so Liger cannot patch it.
    has_liger = device == "cuda" and case.model != "steel" and importlib.util.find_spec("liger_kernel") is not None
    return ["eager", *(["liger"] if has_liger else []), "compiled"] if case.has_baseline else []


def cross_entropy(hidden: Any, weight: Any, targets: Any) -> Any:
    import torch

    return torch.nn.functional.cross_entropy((hidden @ weight.T).float(), targets)


def steel_llm(case: Case, device: str, layers: int | None) -> tuple[Any, Any, Callable[[Any], Any], Any]:
    """Returns the model, its layers, the function from tokens to the last hidden state, and the head's weight."""
    import torch
    from torch_baseline import decoder

    shape = SHAPES[case.model]
    sizes = types.SimpleNamespace(
        vocab=shape["vocab_size"],
        hidden=shape["hidden_size"],
        layers=layers or shape["num_hidden_layers"],
        heads=shape["num_attention_heads"],
        intermediate=shape["intermediate_size"],
        div=shape["mlp_div_ratio"],
        experts=shape["n_experts"],
        ffn=shape["FFN_type"],
        mlp=shape["mlp_type"],
        seq=case.length,
        new_tokens=0,
    )
    with torch.device(device):
        model = decoder(sizes).bfloat16()  # type: ignore[no-untyped-call]

    def hidden(tokens: Any) -> Any:
        state = model.embedding(tokens)
        for block in model.blocks:
            state = block(state, model.cos, model.sin)
        return model.norm(state)

    return model, model.blocks, hidden, model.head.weight


def published(case: Case, variant: str, device: str, layers: int | None) -> tuple[Any, Any, Callable[[Any], Any], Any]:
    """As `steel_llm`, for a model of transformers."""
    model = random_model(case.model, device, layers).train()
    if variant == "liger":
        from liger_kernel.transformers import _apply_liger_kernel_to_instance

        _apply_liger_kernel_to_instance(model=model)
    if case.base:
        import peft

        peft.get_peft_model(model, peft.LoraConfig(r=16, target_modules="all-linear"))
    return model, model.model.layers, lambda tokens: model.model(tokens, use_cache=False)[0], model.lm_head.weight


def build(case: Case, variant: str, device: str, layers: int | None = None) -> tuple[Any, Callable[[], None]]:
    """Returns the model, and a function that adds the gradient of one micro-batch to its parameters."""
    import torch

    model, blocks, hidden, head = (
        steel_llm(case, device, layers) if case.model == "steel" else published(case, variant, device, layers)
    )
    loss: Callable[[Any, Any, Any], Any] = cross_entropy
    if variant == "compiled":
        loss = torch.compile(cross_entropy)
        for block in blocks:
            block.compile()
    if variant == "liger":
        from liger_kernel.transformers import LigerFusedLinearCrossEntropyLoss

        def loss(state: Any, weight: Any, targets: Any) -> Any:
            return LigerFusedLinearCrossEntropyLoss()(weight, state, targets)

    tokens = torch.randint(4096, (case.micro_batch, case.length), device=device)

    def micro_batch() -> None:
        with torch.autocast(device, torch.bfloat16, enabled=case.base is not None):
            value = loss(hidden(tokens).flatten(0, 1), head, tokens.roll(-1, 1).flatten())
        (value / case.micro_batches).backward()

    return model, micro_batch


def fill_caches(case: Case, variant: str, device: str) -> None:
    """Compiles a variant's kernels into PyTorch's and Triton's caches on disk."""
    build(case, variant, device, WARM_UP_LAYERS)[1]()


def measure(case: Case, variant: str, device: str) -> dict[str, Any]:
    import torch

    model, micro_batch = build(case, variant, device)
    trained = [parameter for parameter in model.parameters() if parameter.requires_grad]
    masters = trained if case.base else [parameter.detach().float() for parameter in trained]
    optimizer = torch.optim.AdamW(masters, lr=1e-5, fused=True)

    def step(micro_batches: int) -> float:
        began = time.perf_counter()
        for _ in range(micro_batches):
            micro_batch()
        if not case.base:
            for master, parameter in zip(masters, trained, strict=True):
                master.grad, parameter.grad = parameter.grad.float(), None
        torch.nn.utils.clip_grad_norm_(masters, 1.0)
        optimizer.step()
        optimizer.zero_grad()
        if not case.base:
            with torch.no_grad():
                torch._foreach_copy_(trained, masters)
        torch.get_device_module(device).synchronize()
        return time.perf_counter() - began

    # The first step allocates the moments, and the second the activations beside them.
    step(1)
    step(2)
    seconds = [step(case.micro_batches) for _ in range(TIMED_STEPS)]
    return {
        "tokens_per_second": round(case.step_tokens / statistics.median(seconds)),
        "step_seconds": [round(value, 3) for value in seconds],
        "gpu_gib": used_gpu_gib(),
    }
