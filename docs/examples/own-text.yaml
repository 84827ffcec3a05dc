# A small model on your own text. Paths are relative to this file.
kind: pretrain
model:
  config: own-text.json        # vocab_size must cover the tokenizer that packed the shards
data:
  train: [{path: shards}]
  sequence_length: 256         # the shards were packed with --block 257
train:
  steps: 300
  global_batch: 32             # batch size, in sequences
  micro_batch: 4               # 32 / 4 = 8 leaves, so up to 8 workers have work
  precision: fp32
  validate_every: 100          # applies once data.validation names a held-out set
  optimizer: {lr: 1.0e-3, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 20, min_lr: 1.0e-4}    # above 0, so that the run can be continued
checkpoint: {every_steps: 50, keep: 3}
cluster: {workers: {min: 1, max: 2}, threads_per_worker: 1}
