// Textbook attention, for the operators that libtorch has only for CUDA.
#pragma once

#include <ATen/core/Tensor.h>
#include <ATen/core/function_schema.h>

#include <vector>

bool is_attention(const std::string& operator_name);

// Fills in the results, which the real operator has allocated. All tensors are host views of device memory.
// Throws if an argument has a layout that the real kernel would misread.
void compute_attention(const c10::FunctionSchema& schema, const std::vector<c10::IValue>& arguments,
                       const std::vector<at::Tensor>& results);
