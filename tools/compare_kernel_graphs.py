#!/usr/bin/env python3
"""Checks that two kernel archives run the same tensor operators, in the same order and with the same arguments.

    python tools/compare_kernel_graphs.py RELEASED.pt CURRENT.pt KERNEL...

CudaKernelGraphsSystemTest writes the archives and runs this. Each kernel's graph is inlined, and dead code is removed
as libtorch removes it. Arithmetic on integers, and the packing and unpacking of lists, may be written in any way.
Prints the first difference of each kernel, and exits with 1 if there is one.
"""

import hashlib
import itertools
import sys
from dataclasses import dataclass
from typing import Any

import torch

# These take tensors, but read only their metadata.
METADATA = {"aten::size", "aten::numel", "aten::dim", "prim::dtype", "prim::device", "prim::is_cuda"}
PLUMBING = {"aten::__is__", "aten::__isnot__", "prim::Constant", "prim::Uninitialized"}
PACKING = {"prim::ListConstruct", "prim::TupleConstruct"}
UNPACKING = {"prim::ListUnpack", "prim::TupleUnpack"}
EFFECTS = {"aten::append", "prim::RaiseException"}


@dataclass(frozen=True)
class Value:
    """How a value was computed. Long names are abbreviated by a digest."""

    name: str
    items: tuple["Value", ...] | None = None
    branches: tuple["Value", "Value", "Value"] | None = None


def call(operator: str, *arguments: Value) -> Value:
    name = f"{operator}({', '.join(argument.name for argument in arguments)})"
    return Value(name if len(name) <= 80 else f"{operator}#{hashlib.sha256(name.encode()).hexdigest()[:16]}")


def pack(items: list[Value]) -> Value:
    return Value(call("list", *items).name, items=tuple(items))


def choose(condition: Value, then: Value, otherwise: Value) -> Value:
    if then.name == otherwise.name:
        return then
    if then.items is not None and otherwise.items is not None and len(then.items) == len(otherwise.items):
        return pack([choose(condition, a, b) for a, b in zip(then.items, otherwise.items, strict=True)])
    return Value(call("if", condition, then, otherwise).name, branches=(condition, then, otherwise))


def item(sequence: Value, index: Value) -> Value:
    if index.name.isdigit() and sequence.items is not None:
        return sequence.items[int(index.name)]
    if sequence.branches is not None:
        condition, then, otherwise = sequence.branches
        return choose(condition, item(then, index), item(otherwise, index))
    return call("item", sequence, index)


def holds_tensors(values: Any) -> bool:
    return any("Tensor" in str(value.type()) for value in values)


class Trace:
    """The tensor operators of a graph in order, with the branches and loops around them."""

    def __init__(self, graph: Any) -> None:
        torch._C._jit_pass_dce(graph)
        self.lines: list[str] = []
        self.values = {value.unique(): Value(f"argument{i}") for i, value in enumerate(graph.inputs())}
        # What is read from a list that grows depends on when it is read.
        self.growing = {node.inputsAt(0).unique() for node in graph.findAllNodes("aten::append")}
        self.growing_names: set[str] = set()
        self.lines.append(f"return {[value.name for value in self.block(graph)]}")

    def read(self, values: Any) -> list[Value]:
        return [self.values[value.unique()] for value in values]

    def block(self, block: Any) -> list[Value]:
        for node in block.nodes():
            results = self.node(node, self.read(node.inputs()))
            self.values.update(zip((output.unique() for output in node.outputs()), results, strict=True))
        return self.read(block.outputs())

    def node(self, node: Any, arguments: list[Value]) -> list[Value]:
        kind, outputs = node.kind(), list(node.outputs())
        if kind == "prim::If":
            return self.branch(node, arguments[0])
        if kind == "prim::Loop":
            return self.loop(node, arguments)
        if kind == "prim::Constant":
            return [Value(repr(node.output().toIValue()))]
        if kind == "prim::unchecked_cast":
            return arguments
        if kind in PACKING and outputs[0].unique() in self.growing:
            [created] = self.record(node, arguments)
            self.growing_names.add(created.name)
            return [created]
        if kind in PACKING:
            return [pack(arguments)]
        if kind in UNPACKING:
            return [item(arguments[0], Value(str(i))) for i in range(len(outputs))]
        if kind in ("aten::__getitem__", "aten::len") and arguments[0].name in self.growing_names:
            appends = [i for i, line in enumerate(self.lines) if line.startswith(("aten::append", "loop", "repeat"))]
            return [call(f"{kind}@{appends[-1:]}", *arguments)]
        if kind in EFFECTS or any(argument.name in self.growing_names for argument in arguments):
            return self.record(node, arguments)
        if kind in ("aten::__getitem__", "prim::TupleIndex"):
            return [item(*arguments)]
        is_list_operator = kind in ("aten::slice", "aten::len") and "List" in node.inputsAt(0).type().annotation_str
        if kind in METADATA | PLUMBING or is_list_operator or not holds_tensors([*node.inputs(), *outputs]):
            return [call(kind, *arguments)]
        return self.record(node, arguments)

    def record(self, node: Any, arguments: list[Value]) -> list[Value]:
        kind = node.kind()
        self.lines.append(f"{node.schema() if kind.startswith('aten::') else kind} {[a.name for a in arguments]}")
        if kind.endswith("_") and not kind.endswith("__") and node.outputsSize() == 1:
            return arguments[:1]
        return [Value(f"{kind}@{len(self.lines)}.{i}") for i in range(node.outputsSize())]

    def branch(self, node: Any, condition: Value) -> list[Value]:
        start = len(self.lines)
        results = []
        for label, block in zip((f"if {condition.name}", "else"), node.blocks(), strict=True):
            self.lines.append(label)
            results.append(self.block(block))
        self.lines.append("end")
        if len(self.lines) == start + 3:
            del self.lines[start:]
        return [choose(condition, then, otherwise) for then, otherwise in zip(*results, strict=True)]

    def loop(self, node: Any, arguments: list[Value]) -> list[Value]:
        count, condition, *initial = arguments
        self.lines.append(f"loop {count.name} {condition.name}")
        label = f"loop@{len(self.lines)}"
        [body] = node.blocks()
        carried = [call(f"{label}.{initial[:i].count(value)}", value) for i, value in enumerate(initial)]
        self.values.update(zip((value.unique() for value in body.inputs()), [Value(label), *carried], strict=True))
        repeats, *updated = self.block(body)
        updates = sorted(f"{old.name} = {new.name}" for old, new in zip(carried, updated, strict=True))
        self.lines.append(f"repeat if {repeats.name} with {updates}")
        return [call("final", value) for value in carried]


def lines_of(module: Any, kernel: str) -> list[str]:
    method = module._c._get_method(kernel)
    signature = [(str(argument.type), argument.has_default_value()) for argument in method.schema.arguments[1:]]
    return [f"arguments {signature}", *Trace(method.inlined_graph).lines]


def main(released_file: str, current_file: str, *kernels: str) -> int:
    released, current = torch.jit.load(released_file), torch.jit.load(current_file)
    different = 0
    for kernel in kernels:
        pairs = itertools.zip_longest(lines_of(released, kernel), lines_of(current, kernel))
        for number, (before, after) in enumerate(pairs):
            if before != after:
                print(f"{kernel} differs at operator {number}:\n  released: {before}\n  current:  {after}")
                different += 1
                break
    print(f"{len(kernels) - different} of {len(kernels)} kernels are equal")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
