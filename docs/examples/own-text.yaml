# A small model on your own text. Paths are relative to this file.
kind: pretrain
model:
  config: own-text.json        # vocab_size must match the tokenizer that packed the shards
  tokenizer: tokenizer         # included in exports
data:
  train: [{path: shards}]
  sequence_length: 256         # the shards were packed with --block 257
train:
  steps: 300
  global_batch: 32             # batch size, in sequences
  micro_batch: 4               # 32 / 4 = 8 leaves, so up to 8 workers have work
  precision: fp32
  ignore_index: 4093           # the padding token, which has no loss; -100 if it also ends documents
  validate_every: 0
  optimizer: {lr: 1.0e-3, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 20, min_lr: 1.0e-4}    # above 0, so that the run can be continued
checkpoint: {every_steps: 50, keep: 3}
cluster: {workers: {min: 1, max: 2}, threads_per_worker: 1}
