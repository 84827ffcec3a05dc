# Accessors for the model's dimensions. KernelLayout.java writes them into the tensor `layout`. Each kernel that Java calls
# converts it once to the list dims, because reading a tensor element costs two operators. Only this file indexes dims.
# A layer's parameters are two flat vectors with the parts of LayerPart.java. A part that the model lacks has length 0.
# matmul, in the compute dtype: 0 QKV weights, 1 QKV biases, 2 output projection, 3 its bias, then the feed-forward parts.
# Feed-forward parts: 0 projections from D to I, 1 projections from I to D, 2 router, 3 router bias, 4 biases of part 0, 5
# bias of part 1.
# plain, always fp32: 0 input gain, 1 post-attention gain, 2 phi, 3 the scale of phi, 4 query gain, 5 key gain.
# A gain is the weight of an RMSNorm.

def read_layout(self: __torch__.Kernels, layout: Tensor) -> List[int]:
  return annotate(List[int], layout.tolist())

def width(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[0]

def query_heads(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[1]

def kv_heads(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[2]

# The intermediate size of one MLP.
def inner_width(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[3]

def experts(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[4]

# The number of slots per expert.
def slots(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[5]

# 0 for a single MLP (raw), and 1 to 3 for softmoe_v1 to softmoe_v3.
def mixture_kind(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[6]

def senet(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[7] == 1

# Whether bf16 matmuls are computed in fp32.
def widens(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[8] == 1

def head_size(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[9]

# Whether the model uses QK-norm, an RMSNorm on each query and key head.
def normalizes_heads(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[24] != 0

# Whether attention of a single new position reads the KV cache in place. That rounds differently: see Arithmetic.java.
def reads_cache_in_place(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[26] == 1

def feed_forward_sizes(self: __torch__.Kernels, dims: List[int]) -> List[int]:
  return torch.slice(dims, 14, 20)

def matmul_parts(self: __torch__.Kernels, matmul: Tensor, dims: List[int]) -> List[Tensor]:
  return torch.split_with_sizes(matmul, torch.slice(dims, 10, 20))

def plain_parts(self: __torch__.Kernels, plain: Tensor, dims: List[int]) -> List[Tensor]:
  return torch.split_with_sizes(plain, torch.slice(dims, 20, 26))

def feed_forward_parts(self: __torch__.Kernels, parts: List[Tensor]) -> List[Tensor]:
  return torch.slice(parts, 4)

# The feed-forward parts as one vector.
def mixture_matrices(self: __torch__.Kernels, matmul: Tensor, layout: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  return torch.slice(matmul, 0, torch.sum(torch.slice(dims, 10, 14)))

# Returns the part, or None if the model lacks it.
def present(self: __torch__.Kernels, part: Tensor) -> Optional[Tensor]:
  r = annotate(Optional[Tensor], None)
  if torch.numel(part) != 0:
    r = part
  return r

# Returns the row blocks of a vocabulary matrix, each [rows, D]. See RowBlocks.java.
# `first` is the first block. `more` has the remaining blocks of one or two matrices, starting with those of matrix 0.
def row_blocks(self: __torch__.Kernels, first: Tensor, more: Optional[List[Tensor]], matrix: int, matrices: int, D: int) -> List[Tensor]:
  blocks = [torch.view(first, [-1, D])]
  if more is not None:
    n = torch.len(more) // matrices
    for i in range(n):
      torch.append(blocks, torch.view(more[matrix * n + i], [-1, D]))
  return blocks
