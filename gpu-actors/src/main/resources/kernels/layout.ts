# The model's dimensions, and the layout of a layer's parameters.

# Indices into `dims`. KernelLayout.java writes these values into the tensor `layout`.
HIDDEN_SIZE = 0
NUM_HEADS = 1
NUM_KV_HEADS = 2
INTERMEDIATE_SIZE = 3  # of one MLP
NUM_EXPERTS = 4
SLOTS_PER_EXPERT = 5
MOE_KIND = 6
IS_SENET = 7
UPCASTS_BF16 = 8  # 1 if bf16 matmuls are computed in fp32
HEAD_SIZE = 9
ATTENTION_LENGTHS = 10  # where the lengths of the 4 attention parts begin
FFN_LENGTHS = 14  # where the lengths of the 6 feed-forward parts begin
FP32_LENGTHS = 20  # where the lengths of the 6 fp32 parts begin
Q_NORM_LENGTH = 24  # 0 if the model has no QK-norm
END_OF_LENGTHS = 26
READS_CACHE_IN_PLACE = 26  # 1 changes the rounding of decoding, see Arithmetic.java
# Only the general block has the next values. It has a layout for each layer, with that layer's HEAD_SIZE.
LAYER = 27
KEY_ROLE = 28
NORMS_VALUES = 29
PADDING_ROW = 30  # -1 if there is none

# Values of dims[KEY_ROLE]: whether a layer's keys and values are carried to later layers, or come from an earlier one.
OWN_KEYS = 0
SHARES_KEYS = 1
READS_KEYS = 2

# Values of dims[MOE_KIND].
SINGLE_MLP = 0
SOFTMOE_V1 = 1
SOFTMOE_V2 = 2
SOFTMOE_V3 = 3

# A layer's parameters are two flat vectors, whose parts LayerPart.java lists. A part that the model lacks has length 0.
# Indices into `weights`, the parts of the vector that has the compute dtype.
QKV_WEIGHT = 0
QKV_BIAS = 1
O_WEIGHT = 2
O_BIAS = 3
FIRST_FFN_PART = 4

# Indices into `ffn`, which is weights[FIRST_FFN_PART:].
GATE_UP_WEIGHT = 0  # the gate matrices of all experts, then their up matrices
DOWN_WEIGHT = 1  # the down matrices of all experts; senet puts its second gate matrices before them
ROUTER_WEIGHT = 2  # the score matrix in softmoe_v2
ROUTER_BIAS = 3
GATE_UP_BIAS = 4  # only for a single MLP without senet, like the next one
DOWN_BIAS = 5

# Indices into `norms`, the parts of the vector that is always fp32. All but phi and its scale are RMSNorm weights.
INPUT_NORM = 0
POST_ATTENTION_NORM = 1
PHI = 2  # softmoe_v3's phi, followed by its scale
Q_NORM = 4
K_NORM = 5


# Each kernel that Java calls converts `layout` once, because reading a tensor element costs two operators.
def to_ints(self, x: Tensor) -> List[int]:
    values: List[int] = x.tolist()
    return values


def split_weights(self, flat_weights: Tensor, dims: List[int]) -> List[Tensor]:
    return flat_weights.split_with_sizes(dims[ATTENTION_LENGTHS:FP32_LENGTHS])


def split_norms(self, flat_norms: Tensor, dims: List[int]) -> List[Tensor]:
    return flat_norms.split_with_sizes(dims[FP32_LENGTHS:END_OF_LENGTHS])


def has_qk_norm(self, dims: List[int]) -> bool:
    return dims[Q_NORM_LENGTH] != 0


def is_senet(self, dims: List[int]) -> bool:
    return dims[IS_SENET] == 1


# Whether dense_ffn in feed_forward.ts computes the feed-forward block. All other blocks use autograd.
def has_dense_ffn(self, dims: List[int]) -> bool:
    return not self.is_senet(dims) and dims[MOE_KIND] < SOFTMOE_V2


# Returns the feed-forward parts as one vector.
def mixture_matrices(self, flat_weights: Tensor, layout: Tensor) -> Tensor:
    dims = self.to_ints(layout)
    return flat_weights[sum(dims[ATTENTION_LENGTHS:FFN_LENGTHS]) :]


# Returns the part, or None if the model lacks it.
def or_none(self, part: Tensor) -> Optional[Tensor]:
    return part if part.numel() != 0 else None


# Returns the row blocks of a vocabulary matrix, each [rows, D]. See RowBlocks.java.
# `first` is the first block. `more` has the remaining blocks of one or two matrices, starting with those of matrix 0.
def row_blocks(self, first: Tensor, more: Optional[List[Tensor]], matrix: int, matrices: int, D: int) -> List[Tensor]:
    blocks = [first.view(-1, D)]
    if more is not None:
        n = len(more) // matrices
        for i in range(n):
            blocks.append(more[matrix * n + i].view(-1, D))
    return blocks
