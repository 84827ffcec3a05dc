# The token embedding. B sequences, S positions, D hidden size, V rows in one block of the embedding matrix.
# Only a matrix above 2 GiB is split into several blocks.

# Maps token ids to the block that starts at row `first`.
# Returns [row indices clamped to the block, mask of the ids outside the block with shape [.., 1]].
def ids_in_block(self: __torch__.Kernels, ids: Tensor, first: int, block_VD: Tensor) -> List[Tensor]:
  shifted = torch.sub(ids, first)
  inside = torch.clamp(shifted, 0, torch.size(block_VD, 0) - 1)
  return [inside, torch.unsqueeze(torch.ne(inside, shifted), -1)]

def embedding_forward(self: __torch__.Kernels, ids_BS: Tensor, weight: Tensor, layout: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  dims = (self).read_layout(layout, )
  blocks = (self).row_blocks(weight, more, 0, 1, (self).width(dims, ), )
  if torch.len(blocks) == 1:
    h = torch.embedding(blocks[0], ids_BS)
  else:
    h = torch.zeros([], dtype=6, device=ops.prim.device(weight))
    first = 0
    for i in range(torch.len(blocks)):
      ids = (self).ids_in_block(ids_BS, first, blocks[i], )
      h = torch.where(ids[1], h, torch.embedding(blocks[i], ids[0]))
      first = first + torch.size(blocks[i], 0)
  return h

# Accumulates gradient rows in the order of the ids, so that the result is deterministic. CUDA's index_add guarantees no
# order, so CUDA uses an accumulating index_put, which sorts the ids stably first.
def add_rows(self: __torch__.Kernels, sum_VD: Tensor, ids: Tensor, gradient_ND: Tensor, mode: Tensor) -> Tensor:
  if int(mode) == 0:
    torch.zero_(sum_VD)
  if ops.prim.is_cuda(sum_VD):
    added = torch.index_put_(sum_VD, annotate(List[Optional[Tensor]], [ids]), gradient_ND, True)
  else:
    added = torch.index_add_(sum_VD, 0, ids, gradient_ND)
  return sum_VD

def embedding_backward(self: __torch__.Kernels, ids_BS: Tensor, gradient_BSD: Tensor, sum: Tensor, layout: Tensor, mode: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  dims = (self).read_layout(layout, )
  D = (self).width(dims, )
  blocks = (self).row_blocks(sum, more, 0, 1, D, )
  ids_N = torch.view(ids_BS, [-1])
  gradient_ND = torch.view(gradient_BSD, [-1, D])
  if torch.len(blocks) == 1:
    (self).add_rows(blocks[0], ids_N, gradient_ND, mode, )
  else:
    first = 0
    for i in range(torch.len(blocks)):
      ids = (self).ids_in_block(ids_N, first, blocks[i], )
      (self).add_rows(blocks[i], ids[0], torch.masked_fill(gradient_ND, ids[1], 0.), mode, )
      first = first + torch.size(blocks[i], 0)
  return sum
