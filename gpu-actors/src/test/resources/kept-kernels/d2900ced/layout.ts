# What the kernels know of a model. KernelLayout.java writes the tensor layout. A kernel that Java calls reads it
# once into the list dims, because each element read from a tensor costs two operators. Only this file indexes dims.
# A layer has two flat vectors, whose parts are those of LayerPart.java. A part that the model lacks has length 0.
# matmul, in the type of all products: 0 q, k, v weights; 1 their biases; 2 o; 3 its bias; from 4 on the feed-forward parts.
# The feed-forward parts: 0 matrices from D to I; 1 matrices from I to D; 2 router; 3 its bias; 4 biases of 0; 5 bias of 1.
# plain, always fp32: 0 input gain; 1 post-attention gain; 2 phi; 3 its scale; 4 query gain; 5 key gain.

def read_layout(self: __torch__.Kernels, layout: Tensor) -> List[int]:
  return annotate(List[int], layout.tolist())

def width(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[0]

def query_heads(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[1]

def kv_heads(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[2]

# Of one mlp.
def inner_width(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[3]

def experts(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[4]

# Of one expert.
def slots(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[5]

# 0 raw, 1 .. 3 softmoe_v1 .. v3.
def mixture_kind(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[6]

def senet(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[7] == 1

# Whether bf16 products are made in fp32.
def widens(self: __torch__.Kernels, dims: List[int]) -> bool:
  return dims[8] == 1

def head_size(self: __torch__.Kernels, dims: List[int]) -> int:
  return dims[9]

# Whether each query head and key head passes an RMSNorm.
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

# A part, or None where the model lacks it.
def present(self: __torch__.Kernels, part: Tensor) -> Optional[Tensor]:
  r = annotate(Optional[Tensor], None)
  if torch.numel(part) != 0:
    r = part
  return r

# A matrix with a row for each token as its blocks of rows, each [rows, D]: see RowBlocks.java. more has the further blocks of
# one or two matrices, those of matrix 0 first.
def row_blocks(self: __torch__.Kernels, first: Tensor, more: Optional[List[Tensor]], matrix: int, matrices: int, D: int) -> List[Tensor]:
  blocks = [torch.view(first, [-1, D])]
  if more is not None:
    n = torch.len(more) // matrices
    for i in range(n):
      torch.append(blocks, torch.view(more[matrix * n + i], [-1, D]))
  return blocks
