# Steel-LLM's pretraining: 1.12 billion parameters and 1.13 trillion tokens on eight GPUs.
# docs/guides/reproduce-steel-llm.md makes the shards. Several machines need a link of 100 Gbit/s each.
kind: pretrain
model: {config: steel-pretrain.json}
data:
  train: [{path: shards}]  # all sets in one folder, so that each set's share follows its size
  sequence_length: 2048
train:
  device: cuda
  steps: 1080000
  global_batch: 512
  micro_batch: 8
  precision: bf16-mixed
  reduce_dtype: bf16  # as in Steel-LLM's FSDP settings
  optimizer: {lr: 3.0e-4, betas: [0.9, 0.95], weight_decay: 0.05, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 1000, micro_steps: 8}
checkpoint: {every_steps: 20000, keep_every: 20000}  # 54 checkpoints take 730 GB
cluster: {workers: {min: 8, max: 64}}
