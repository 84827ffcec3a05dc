# The token embedding. B sequences, S positions, D hidden size, V rows in one block of the embedding matrix.
# Only a matrix above 2 GiB is split into several blocks.


# Maps token ids to the block that starts at row `first`.
# Returns row indices clamped to the block, and a mask [.., 1] of the ids outside the block.
def ids_in_block(self, ids: Tensor, first: int, block_VD: Tensor) -> Tuple[Tensor, Tensor]:
    shifted = ids - first
    rows = shifted.clamp(0, block_VD.size(0) - 1)
    return rows, (rows != shifted).unsqueeze(-1)


def embedding_forward(
    self, ids_BS: Tensor, weight: Tensor, layout: Tensor, more: Optional[List[Tensor]] = None
) -> Tensor:
    dims = self.to_ints(layout)
    blocks = self.row_blocks(weight, more, matrix=0, matrices=1, D=dims[HIDDEN_SIZE])
    if len(blocks) == 1:
        return torch.embedding(blocks[0], ids_BS)
    h = torch.zeros([], dtype=torch.float32, device=weight.device)
    first = 0
    for i in range(len(blocks)):
        rows, outside = self.ids_in_block(ids_BS, first, blocks[i])
        h = torch.where(outside, h, torch.embedding(blocks[i], rows))
        first += blocks[i].size(0)
    return h


# Adds gradient rows in the order of the ids, so that the result is deterministic. CUDA's index_add guarantees no order,
# so CUDA uses an accumulating index_put, which sorts the ids stably first.
def add_rows(self, grad_VD: Tensor, ids: Tensor, dh_ND: Tensor, accumulate: Tensor) -> Tensor:
    if int(accumulate) == 0:
        grad_VD.zero_()
    if grad_VD.is_cuda:
        indices: List[Optional[Tensor]] = [ids]
        grad_VD.index_put_(indices, dh_ND, accumulate=True)
    else:
        grad_VD.index_add_(0, ids, dh_ND)
    return grad_VD


def embedding_backward(
    self,
    ids_BS: Tensor,
    dh_BSD: Tensor,
    grad: Tensor,
    layout: Tensor,
    accumulate: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = self.to_ints(layout)[HIDDEN_SIZE]
    blocks = self.row_blocks(grad, more, matrix=0, matrices=1, D=D)
    ids_N = ids_BS.view(-1)
    dh_ND = dh_BSD.view(-1, D)
    if len(blocks) == 1:
        self.add_rows(blocks[0], ids_N, dh_ND, accumulate)
    else:
        first = 0
        for i in range(len(blocks)):
            rows, outside = self.ids_in_block(ids_N, first, blocks[i])
            self.add_rows(blocks[i], rows, dh_ND.masked_fill(outside, 0.0), accumulate)
            first += blocks[i].size(0)
    return grad
