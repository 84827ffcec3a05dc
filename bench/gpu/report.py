"""Prints the results of gpu_speed.py as Markdown."""

from typing import Any

# NVIDIA's dense bf16 rates with fp32 sums, by a word in the card's name. The PCIe forms of the first three are slower.
PEAK_FLOPS = {"H100": 989e12, "H200": 989e12, "H800": 989e12, "A100": 312e12, "B200": 2250e12, "4090": 165e12}
HEADER = "Case | Tokens/s | Fastest PyTorch | Ratio | MFU | GPU idle | GPU GiB | PyTorch's GiB | First step, s"
SHOWN_KERNELS = 5


def peak_flops(card: str) -> float | None:
    return next((rate for word, rate in PEAK_FLOPS.items() if word in card.split()), None)


def percent(share: float | None) -> str:
    return "" if share is None else f"{100 * share:.0f} %"


def row(result: dict[str, Any], peak: float | None) -> str:
    ours = result["steelworks"]
    if "failed" in ours:
        return f"| `{result['case']}` | Failed |" + " |" * 7
    rate = ours["tokens_per_second"]
    measured = {variant: values for variant, values in result["pytorch"].items() if "failed" not in values}
    fastest = max(measured, key=lambda variant: measured[variant]["tokens_per_second"], default=None)
    theirs = measured[fastest] if fastest else {}
    flops = result.get("flops_per_token")
    cells = [
        f"`{result['case']}`",
        f"{rate:,}",
        f"{theirs['tokens_per_second']:,}, {fastest}" if theirs else "",
        f"{rate / theirs['tokens_per_second']:.2f}" if theirs else "",
        percent(rate * flops / peak if flops and peak else None),
        percent(ours.get("idle")),
        ours["gpu_gib"],
        theirs.get("gpu_gib", ""),
        round(ours["first_step_seconds"]) if "first_step_seconds" in ours else "",
    ]
    return f"| {' | '.join(map(str, cells))} |"


def table(results: list[dict[str, Any]], peak: float | None) -> str:
    return "\n".join([f"| {HEADER} |", "|---|" + "--:|" * 8, *(row(result, peak) for result in results)])


def details(result: dict[str, Any]) -> str:
    """The failures of a case, and the shares of its traced time."""
    ours = result["steelworks"]
    groups = ", ".join(f"{group} {percent(share)}" for group, share in ours.get("groups", {}).items())
    lines = [f"{result['case']}: {groups or 'no trace'}"]
    lines += [f"  {percent(share):>5}  {name[:110]}" for name, share in ours.get("longest", [])[:SHOWN_KERNELS]]
    for name, values in {"Steelworks": ours, **result["pytorch"]}.items():
        if "failed" in values:
            lines.append(f"  {name} failed: {values['failed']}")
    return "\n".join(lines)
